lockmark_test_library(lm_zookeeper_test_server SOURCES test_server.cpp
  USES lm_test_support lm_zookeeper)

end_to_end_test(zookeeper_environments_test
  SOURCES cleanup_test.cpp restricted_test.cpp connection_test.cpp
  USES lm_zookeeper_test_server LABELS extended)
lockmark_test(zookeeper_clients_test SOURCES clients_test.cpp
  USES lm_zookeeper_test_server lm_exec LABELS interop)
end_to_end_test(zookeeper_causes_cli_test SOURCES zookeeper_causes_cli_test.cpp
  USES lm_zookeeper LABELS extended)

tiered_python_test(zookeeper_security_test.py)
tiered_python_test(zookeeper_stall_test.py)
