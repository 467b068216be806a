lockmark_library(lm_housekeeping OPTIMIZE Og
  SOURCES housekeeper.cpp limits.cpp survey.cpp
  USES lm_async lm_base fmt::fmt)
lockmark_test(housekeeping_test SOURCES housekeeping_test.cpp USES lm_housekeeping LABELS unit)
