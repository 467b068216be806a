end_to_end_test(redis_environments_test
  SOURCES restricted_test.cpp shared_server_test.cpp topologies_test.cpp)
