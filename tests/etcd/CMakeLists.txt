end_to_end_test(etcd_environments_test
  SOURCES environment.cpp admin_test.cpp auth_test.cpp proxy_test.cpp quota_test.cpp
    settings_test.cpp
  USES lm_etcd LABELS extended)
