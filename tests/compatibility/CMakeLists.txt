python_test(compatibility_test compatibility_test.py LABELS server)
