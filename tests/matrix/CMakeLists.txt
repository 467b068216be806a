python_test(matrix_sample_test matrix_test.py Sample LABELS server)
python_test(matrix_overload_test matrix_test.py Overload LABELS server)
python_test(matrix_pairs_test matrix_test.py AllPairs LABELS exhaustive)
set_tests_properties(matrix_pairs_test PROPERTIES TIMEOUT 3000)
# Each plays three runs at a time.
set_tests_properties(matrix_sample_test matrix_pairs_test PROPERTIES PROCESSORS 3)

tiered_python_test(giving_up_test.py)
