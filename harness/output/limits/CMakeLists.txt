lockmark_library(lm_limits OPTIMIZE Og SOURCES threshold.cpp threshold_check.cpp
  USES lm_report lm_run)
lockmark_test(limits_test SOURCES threshold_test.cpp USES lm_limits lm_sample_result LABELS unit)
