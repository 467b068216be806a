end_to_end_test(mysql_environments_test
  SOURCES accounts_test.cpp balancer_test.cpp clean_test.cpp settings_test.cpp
  USES lm_mysql LABELS extended)
end_to_end_test(mysql_causes_cli_test SOURCES mysql_causes_cli_test.cpp LABELS extended)
