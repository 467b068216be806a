end_to_end_test(cli_test SOURCES cli_test.cpp LABELS server SHARDS 2)
end_to_end_test(cli_usage_test
  SOURCES cli_failover_test.cpp cli_secrets_test.cpp cli_usage_test.cpp LABELS server)
end_to_end_test(cli_hostile_test SOURCES cli_hostile_test.cpp USES lm_redis LABELS server)
end_to_end_test(secrets_cli_test SOURCES cli_leaks_test.cpp LABELS extended)
# Checks the output with the programs that read it: tmux, shells, man and xmllint.
end_to_end_test(cli_outputs_test
  SOURCES cli_completion_test.cpp cli_outputs_test.cpp cli_terminal_test.cpp
  LABELS server)
end_to_end_test(soak_cli_test SOURCES cli_soak_test.cpp LABELS extended)
end_to_end_test(counters_cli_test SOURCES cli_counters_test.cpp LABELS extended versions)
end_to_end_test(versions_cli_test SOURCES versions_cli_test.cpp LABELS versions)

tiered_python_test(broken_output_test.py)
tiered_python_test(options_test.py)
tiered_python_test(outputs_test.py)
tiered_python_test(user_names_test.py)
