lockmark_library(lm_doctor SOURCES diagnosis.cpp lock_exercise.cpp
  USES lm_async lm_housekeeping fmt::fmt)
