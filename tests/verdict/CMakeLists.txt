end_to_end_test(verdict_cli_test SOURCES validity_cli_test.cpp verdict_cli_test.cpp
  LABELS server LONG)
target_compile_definitions(verdict_cli_test PRIVATE
  DEFECTIVE_LOCK="${CMAKE_CURRENT_SOURCE_DIR}/defective_lock.py"
  WITH_AGENTS=$<BOOL:${LOCKMARK_AGENTS}>)
end_to_end_test(power_test SOURCES power_test.cpp USES lm_cli lm_conformance LABELS extended LONG)
end_to_end_test(known_systems_test SOURCES ../combinations/python_test.cpp LONG
  DEFINES SCRIPT="tests/verdict/known_systems_test.py" ARGUMENT="Quick" LABELS server)
end_to_end_test(probe_server_test SOURCES probe_server_test.cpp USES lm_cli LABELS server LONG)
end_to_end_test(known_causes_test SOURCES ../combinations/python_test.cpp LONG
  DEFINES SCRIPT="tests/verdict/known_causes_test.py" ARGUMENT="Quick" LABELS server)
end_to_end_test(workloads_test SOURCES ../combinations/python_test.cpp LONG
  DEFINES SCRIPT="tests/verdict/workloads_test.py" ARGUMENT="Quick" LABELS server)
end_to_end_test(observed_times_test SOURCES ../combinations/python_test.cpp LONG
  DEFINES SCRIPT="tests/verdict/observed_times_test.py" ARGUMENT="Quick" LABELS server)
end_to_end_test(observed_times_extended_test SOURCES ../combinations/python_test.cpp LONG
  DEFINES SCRIPT="tests/verdict/observed_times_test.py" ARGUMENT="Extended" LABELS extended)
