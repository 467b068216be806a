lockmark_library(lm_waits OPTIMIZE O2 ALSO_IN_DEBUG
  SOURCES coupling_meter.cpp wait_graph.cpp
  HOT_SOURCES profile.cpp profiler.cpp
  USES lm_check lm_stats)
lockmark_test(waits_test SOURCES coupling_meter_test.cpp profiler_test.cpp wait_graph_test.cpp
  USES lm_waits LABELS unit)
