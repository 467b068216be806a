end_to_end_test(verdict_cli_test SOURCES validity_cli_test.cpp verdict_cli_test.cpp
  LABELS server)
target_compile_definitions(verdict_cli_test PRIVATE
  DEFECTIVE_LOCK="${CMAKE_CURRENT_SOURCE_DIR}/defective_lock.py"
  WITH_AGENTS=$<BOOL:${LOCKMARK_AGENTS}>)
end_to_end_test(power_test
  SOURCES power_test.cpp USES lm_cli lm_conformance LABELS extended SHARDS 6)
python_test(known_systems_test known_systems_test.py Quick LABELS server)
end_to_end_test(probe_server_test SOURCES probe_server_test.cpp USES lm_cli LABELS server)
python_test(known_causes_test known_causes_test.py Quick LABELS server)
python_test(server_causes_test server_causes_test.py Quick LABELS server)
python_test(workloads_test workloads_test.py Quick LABELS server)
python_test(observed_times_test observed_times_test.py Quick LABELS server)
python_test(observed_times_extended_test observed_times_test.py Extended LABELS extended)
python_test(last_line_test last_line_test.py Quick LABELS server)
python_test(last_attempts_test last_attempts_test.py Quick LABELS server)
if(LOCKMARK_AGENTS)
  python_test(last_attempts_agents_test last_attempts_test.py Agents LABELS server)
endif()
python_test(unserved_cli_test unserved_test.py LABELS extended)
python_test(writes_test writes_test.py Quick LABELS server)
python_test(writes_extended_test writes_test.py Extended LABELS extended)
python_test(writes_interop_test writes_test.py Interop LABELS interop)

tiered_python_test(explanations_test.py)
tiered_python_test(root_causes_test.py)
