lockmark_library(lm_comparison
  SOURCES comparison.cpp findings.cpp overview.cpp sweep.cpp topologies.cpp USES lm_sheet)
lockmark_test(comparison_test SOURCES comparison_test.cpp USES lm_comparison LABELS unit)
