lockmark_library(lm_comparison
  SOURCES changes.cpp comparison.cpp findings.cpp overview.cpp side_by_side.cpp sweep.cpp
    topologies.cpp
  USES lm_report)
lockmark_test(comparison_test SOURCES comparison_test.cpp side_by_side_test.cpp
  USES lm_comparison LABELS unit)
