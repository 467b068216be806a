end_to_end_test(capacity_cli_test SOURCES cli_capacity_test.cpp LABELS extended LONG)
python_test(known_servers_test known_servers_test.py KnownServers LABELS extended LONG)
