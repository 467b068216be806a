lockmark_library(lm_what_if OPTIMIZE Og
  SOURCES  reliefs.cpp what_if.cpp
  USES lm_effects lm_runner)
lockmark_test(what_if_unit_test SOURCES reliefs_test.cpp
  USES lm_what_if LABELS unit)
