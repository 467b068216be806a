end_to_end_test(gate_cli_test SOURCES cli_gate_test.cpp LABELS extended)
end_to_end_test(gate_client_test SOURCES cli_client_test.cpp LABELS server)
end_to_end_test(otava_test SOURCES otava_test.cpp LABELS schema)
python_test(ci_exports_test ci_exports_test.py Quick LABELS server)
