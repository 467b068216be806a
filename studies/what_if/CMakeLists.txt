lockmark_library(lm_what_if OPTIMIZE Og
  SOURCES effects.cpp reliefs.cpp what_if.cpp
  USES lm_runner)
lockmark_test(what_if_unit_test SOURCES effects_test.cpp reliefs_test.cpp
  USES lm_what_if LABELS unit)
