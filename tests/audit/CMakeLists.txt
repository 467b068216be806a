end_to_end_test(audit_cli_test SOURCES cli_audit_test.cpp DEFINES AUDIT_TIER=1 LABELS server LONG)
# It starts many clients at once, which can starve the agents and servers of other tests.
set_tests_properties(audit_cli_test PROPERTIES RUN_SERIAL TRUE)
end_to_end_test(audit_backends_test SOURCES cli_audit_test.cpp
  DEFINES AUDIT_TIER=2 LABELS extended LONG)
end_to_end_test(audit_examples_test SOURCES cli_audit_test.cpp
  DEFINES AUDIT_TIER=3 LABELS interop LONG)
end_to_end_test(audit_corpus_test SOURCES cli_audit_test.cpp
  DEFINES AUDIT_TIER=4 LABELS extended LONG)
end_to_end_test(audit_error_reply_test SOURCES error_reply_test.cpp
  USES lm_audit_cases lm_framing lm_zookeeper LABELS server)
