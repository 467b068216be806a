end_to_end_test(cli_metrics_test SOURCES cli_metrics_test.cpp USES lm_metrics_testing LABELS server)

tiered_python_test(live_report_test.py)
tiered_python_test(push_group_test.py)
