end_to_end_test(postgres_environments_test
  SOURCES environment.cpp settings_test.cpp privileges_test.cpp proxies_test.cpp
    variables_test.cpp clean_test.cpp LABELS extended)
# Also on newer servers, which have transaction_timeout.
end_to_end_test(postgres_timeouts_test SOURCES environment.cpp timeouts_test.cpp LABELS extended)
set_property(TEST postgres_timeouts_test APPEND PROPERTY LABELS versions_postgres)

tiered_python_test(pooler_sessions_test.py)
