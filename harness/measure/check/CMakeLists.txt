lockmark_library(lm_check OPTIMIZE O2 ALSO_IN_DEBUG
  SOURCES aftermath.cpp cut_history.cpp edn.cpp event_ring.cpp guard.cpp guard_replay.cpp
    history.cpp key_sample.cpp overwrites.cpp
  HOT_SOURCES blocked_keys.cpp exclusion.cpp exposure.cpp handoff.cpp hold_log.cpp key_index.cpp
    lost_update.cpp unserved.cpp
  USES fmt::fmt)
lockmark_test(check_test
  SOURCES aftermath_test.cpp check_test.cpp clock_errors_test.cpp cut_history_test.cpp
    event_ring_test.cpp
    exposure_test.cpp guard_replay_test.cpp guard_test.cpp hold_log_test.cpp key_sample_test.cpp
    key_index_test.cpp overwrites_test.cpp unserved_test.cpp
  USES lm_check LABELS unit threaded)
lockmark_benchmark(check_bench SOURCES check_bench.cpp USES lm_check)
