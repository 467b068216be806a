lockmark_test(external_clients_test SOURCES external_clients_test.cpp
  USES lm_test_support LABELS interop)
