end_to_end_test(table_cli_test SOURCES cli_formats_test.cpp cli_table_test.cpp LABELS server)
end_to_end_test(table_page_test SOURCES page_test.cpp LABELS extended)
