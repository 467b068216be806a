set(common SOURCES ../combinations/python_test.cpp LONG
  DEFINES SCRIPT="tests/matrix/matrix_test.py")
end_to_end_test(matrix_sample_test ${common} ARGUMENT="Sample" LABELS server /tests/matrix/)
end_to_end_test(matrix_overload_test ${common} ARGUMENT="Overload" LABELS server /tests/matrix/)
end_to_end_test(matrix_pairs_test ${common} ARGUMENT="AllPairs" LABELS extended /tests/matrix/)
set_tests_properties(matrix_pairs_test PROPERTIES TIMEOUT 3000)
# Each plays three runs at a time.
set_tests_properties(matrix_sample_test matrix_pairs_test PROPERTIES PROCESSORS 3)
