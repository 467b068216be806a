end_to_end_test(mysql_environments_test
  SOURCES accounts_test.cpp balancer_test.cpp clean_test.cpp settings_test.cpp
  USES lm_mysql LABELS extended)
end_to_end_test(mysql_causes_cli_test SOURCES mysql_causes_cli_test.cpp LABELS extended)

tiered_python_test(binary_log_test.py)
tiered_python_test(mysql_certificates_test.py)
tiered_python_test(oracle_mysql_test.py EXTENDED interop)
tiered_python_test(replication_group_test.py)
