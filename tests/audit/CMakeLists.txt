set(corpus corpus/run --lockmark $<TARGET_FILE:lockmark> --jobs 3)
set(clients ${PROJECT_SOURCE_DIR}/clients)

python_test(audit_cli_test audit_test.py BrokenClients CorrectClients Calibration Outputs
  LABELS server)
python_test(any_server_audit_test any_server_test.py Audits LABELS server)
script_test(audit_corpus_sample_test ${corpus} --quick LABELS server)
python_test(any_server_run_test any_server_test.py Runs LABELS server)
python_test(client_option_test audit_test.py ClientOption LABELS server)
script_test(adapter_helpers_test ${clients}/sdk/test_helpers.py LABELS server)
script_test(adapter_paths_test ${clients}/test_paths.py Scripts LABELS server)
script_test(known_bugs_test ../../results/audit/known-bugs/test_audits.py LABELS server)

python_test(any_server_slow_test any_server_test.py SlowAudits LABELS extended)
python_test(audit_backends_test audit_test.py Backends LABELS extended)
python_test(audit_searches_test audit_test.py Searches LABELS extended)
script_test(audit_corpus_test ${corpus} LABELS exhaustive)
set_tests_properties(audit_corpus_test PROPERTIES TIMEOUT 5400)

python_test(consul_test any_server_test.py OnConsul LABELS interop)
python_test(audit_examples_test audit_test.py Examples LABELS interop)
script_test(adapter_languages_test ${clients}/sdk/test_helpers.py java go node LABELS interop)
script_test(adapter_language_paths_test ${clients}/test_paths.py OtherLanguages LABELS interop)

end_to_end_test(audit_error_reply_test SOURCES error_reply_test.cpp
  USES lm_audit_cases lm_framing lm_zookeeper LABELS server)

# They start many clients at once, which can starve the agents and servers of other tests.
set_tests_properties(audit_cli_test any_server_audit_test audit_corpus_sample_test
  audit_backends_test audit_searches_test audit_corpus_test audit_examples_test
  PROPERTIES RUN_SERIAL TRUE)
