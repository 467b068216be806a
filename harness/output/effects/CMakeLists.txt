lockmark_library(lm_effects OPTIMIZE Og SOURCES effects.cpp USES lm_report lm_stats)
lockmark_test(effects_test SOURCES effects_test.cpp USES lm_effects LABELS unit)
