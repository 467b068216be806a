lockmark_test(external_clients_test SOURCES external_clients_test.cpp
  USES lm_test_support LABELS interop)
end_to_end_test(real_costs_test SOURCES real_costs_test.cpp
  USES lm_exec lm_redis lm_zookeeper LABELS interop versions_redis)
end_to_end_test(exec_cli_test SOURCES cli_exec_readme_test.cpp cli_exec_test.cpp
  USES lm_exec_readme LABELS extended
  RUNS odd_adapter DEFINES LOCKMARK_ODD_ADAPTER="$<TARGET_FILE:odd_adapter>")
end_to_end_test(client_code_test SOURCES client_code_test.cpp LABELS extended)
# Compares throughput, so it runs alone.
end_to_end_test(likeness_test SOURCES likeness_test.cpp
  USES lm_conformance DEFINES REDISSON_ONLY=false LABELS contention)
# Redisson's success rate drops by several points if other comparisons compete for the CPU.
end_to_end_test(redisson_likeness_test SOURCES likeness_test.cpp
  USES lm_conformance DEFINES REDISSON_ONLY=true LABELS contention)
set_tests_properties(likeness_test redisson_likeness_test PROPERTIES RUN_SERIAL TRUE)
python_test(exec_batches_test batches_test.py LABELS server)
script_test(fetch_offline_test ../../clients/test_fetch.py Offline LABELS server)
script_test(fetch_test ../../clients/test_fetch.py Downloads LABELS interop)

tiered_python_test(slow_build_test.py)
