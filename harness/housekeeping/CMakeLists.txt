lockmark_library(lm_housekeeping SOURCES housekeeper.cpp survey.cpp USES lm_async fmt::fmt)
lockmark_test(housekeeping_test SOURCES housekeeping_test.cpp USES lm_housekeeping LABELS unit)
