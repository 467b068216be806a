lockmark_library(lm_verdict OPTIMIZE Og
  SOURCES ledger.cpp run_ledger.cpp saved.cpp verdict.cpp
  USES lm_stored)
lockmark_test(verdict_test SOURCES verdict_test.cpp USES lm_verdict LABELS unit)
