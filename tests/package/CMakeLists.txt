end_to_end_test(package_test
  SOURCES fetch_servers_test.cpp package_test.cpp quickstart_test.cpp release_test.cpp
  LABELS server)
target_compile_definitions(package_test PRIVATE LOCKMARK_BUILD="${PROJECT_BINARY_DIR}")
