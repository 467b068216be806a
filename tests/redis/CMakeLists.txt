end_to_end_test(redis_environments_test
  SOURCES restricted_test.cpp shared_server_test.cpp topologies_test.cpp LABELS extended)
end_to_end_test(cli_redis_causes_test SOURCES cli_redis_causes_test.cpp LABELS extended)

tiered_python_test(redis_setups_test.py)
