end_to_end_test(table_cli_test SOURCES cli_table_test.cpp LABELS server)
