end_to_end_test(docs_test SOURCES docs_test.cpp USES lm_exec_readme LABELS server LONG)
