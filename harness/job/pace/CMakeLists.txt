lockmark_library(lm_pace OPTIMIZE O2 ALSO_IN_DEBUG
  SOURCES arrivals.cpp schedule.cpp
  HOT_SOURCES attempt_mix.cpp
  USES lm_config lm_stats lm_trace)
lockmark_test(pace_test SOURCES arrivals_test.cpp attempt_mix_test.cpp schedule_test.cpp
  USES lm_pace LABELS unit)
