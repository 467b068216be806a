add_executable(simulated_lockmark main.cpp model_driver.cpp model_faults.cpp model_server.cpp
  model_rows.cpp scheduler.cpp simulated_pool.cpp)
target_link_libraries(simulated_lockmark PRIVATE lm_cli)
target_compile_options(simulated_lockmark PRIVATE -O1)
share_headers(simulated_lockmark library -O1)

foreach(class IN ITEMS Runs Studies Causes Explanations)
  string(TOLOWER simulated_${class}_test name)
  script_test(${name} commands_test.py $<TARGET_FILE:simulated_lockmark> ${class} LABELS server)
  add_dependencies(${name} simulated_lockmark)
endforeach()
