lockmark_library(lm_tidy OPTIMIZE Og
  SOURCES findings.cpp rules.cpp verdicts.cpp
  code.cpp graph.cpp includes.cpp USES fmt::fmt)
lockmark_test(tidy_test SOURCES graph_test.cpp rules_test.cpp tree_test.cpp
  USES lm_tidy LABELS unit)
