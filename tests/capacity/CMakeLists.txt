end_to_end_test(capacity_cli_test SOURCES cli_capacity_test.cpp LABELS extended LONG)
end_to_end_test(known_servers_test SOURCES ../combinations/python_test.cpp LONG
  DEFINES SCRIPT="tests/capacity/known_servers_test.py" ARGUMENT="KnownServers" LABELS extended)
