end_to_end_test(table_cli_test SOURCES cli_table_test.cpp LABELS server)
python_test(table_formats_test formats_test.py SameNumbers SweepVerdicts Failures LABELS server)
python_test(table_peak_test peak_test.py LABELS server)
python_test(table_page_test formats_test.py Page LABELS extended)
