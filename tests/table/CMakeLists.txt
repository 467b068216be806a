end_to_end_test(table_cli_test SOURCES cli_formats_test.cpp cli_table_test.cpp LABELS server)
