end_to_end_test(cli_metrics_test SOURCES cli_metrics_test.cpp USES lm_metrics_testing LABELS server)

python_test(live_report_test live_report_test.py Quick LABELS server)
python_test(extended_live_report_test live_report_test.py Extended LABELS extended)
