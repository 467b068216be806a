lockmark_library(lm_time OPTIMIZE O2 ALSO_IN_DEBUG
  SOURCES clock.cpp USES fmt::fmt)
lockmark_test(time_test SOURCES clock_test.cpp USES lm_time LABELS unit)
