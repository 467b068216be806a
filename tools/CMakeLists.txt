add_subdirectory(tidy)
end_to_end_test(lint_test SOURCES lint_test.cpp LABELS extended)
