add_executable(runtime_probe runtime_probe.cpp)
target_link_libraries(runtime_probe PRIVATE lm_flags lm_old_glibc Threads::Threads)

end_to_end_test(package_test
  SOURCES dependencies_test.cpp fetch_servers_test.cpp manual_test.cpp
    package_test.cpp portable_test.cpp quickstart_test.cpp release_test.cpp
  USES lm_docs_markdown RUNS lockmark_portable runtime_probe LABELS server)
target_compile_definitions(package_test PRIVATE LOCKMARK_BUILD="${PROJECT_BINARY_DIR}"
  LOCKMARK_CMAKE="${CMAKE_COMMAND}" LOCKMARK_PROBE="$<TARGET_FILE:runtime_probe>")

end_to_end_test(pip_install_test SOURCES pip_install_test.cpp LABELS exhaustive)
# It compiles the whole program on all cores, which starves the servers of other tests.
set_tests_properties(pip_install_test PROPERTIES TIMEOUT 1800 RUN_SERIAL TRUE)
script_test(version_test version_test.py LABELS smoke)
script_test(action_test action_test.py LABELS server)
script_test(action_install_test action_install_test.py LABELS server)
