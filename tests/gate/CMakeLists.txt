end_to_end_test(gate_cli_test SOURCES cli_gate_test.cpp LABELS extended)
