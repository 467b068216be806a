lockmark_library(lm_housekeeping SOURCES housekeeper.cpp survey.cpp USES lm_async fmt::fmt)
