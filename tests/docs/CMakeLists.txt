lockmark_test_library(lm_docs_markdown SOURCES markdown.cpp)
end_to_end_test(docs_test SOURCES docs_test.cpp markdown_test.cpp
  USES lm_docs_markdown LABELS server)
end_to_end_test(docs_examples_test
  SOURCES docs_examples_test.cpp
  USES lm_docs_markdown lm_exec_readme lm_metrics_testing LABELS extended)
