lockmark_library(lm_faults OPTIMIZE Og
  SOURCES kinds.cpp plan.cpp plan_reader.cpp schedule.cpp side_thread.cpp theory.cpp
  USES lm_async lm_config fmt::fmt)
lockmark_test(faults_test SOURCES plan_test.cpp schedule_test.cpp theory_test.cpp
  USES lm_base lm_faults LABELS unit)
lockmark_fuzz(fault_plan_fuzz SOURCES fault_plan_fuzz.cpp FUZZES lm_config)

lockmark_library(lm_proxy OPTIMIZE O2
  SOURCES proxy/serve.cpp proxy/sockets.cpp proxy/tcp_proxy.cpp proxy/half_connection.cpp
    proxy/detour.cpp
  COLD_SOURCES proxy/command.cpp proxy/process.cpp
  USES lm_async lm_config lm_stats fmt::fmt nlohmann_json::nlohmann_json)
add_executable(lockmark_proxy EXCLUDE_FROM_ALL proxy/proxy_main.cpp)
target_link_libraries(lockmark_proxy PRIVATE lm_proxy)
lockmark_test(fault_proxy_command_test SOURCES proxy/command_test.cpp proxy/detour_test.cpp
  USES lm_proxy LABELS unit)
lockmark_test(fault_proxy_test
  SOURCES proxy/process_test.cpp proxy/proxy_test.cpp proxy/shortage_test.cpp
  USES lm_proxy LABELS threaded
  RUNS lockmark_proxy DEFINES LOCKMARK_PROXY="$<TARGET_FILE:lockmark_proxy>")
lockmark_fuzz(command_fuzz SOURCES proxy/command_fuzz.cpp proxy/command.cpp
  USES lm_time fmt::fmt nlohmann_json::nlohmann_json LONGEST 256)
