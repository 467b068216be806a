add_subdirectory(tidy)
end_to_end_test(lint_test SOURCES lint_test.cpp LABELS extended)
script_test(check_script_test check_test.py $<TARGET_FILE:python_test> LABELS smoke)
script_test(progress_script_test progress_test.py LABELS server)
