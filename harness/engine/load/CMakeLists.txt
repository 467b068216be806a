lockmark_library(lm_load OPTIMIZE O2 ALSO_IN_DEBUG
  SOURCES actor_rows.cpp batching.cpp cycle_load.cpp cycle_replay.cpp thread_worker_pool.cpp
  HOT_SOURCES actor.cpp actor_holds.cpp actor_waits.cpp worker.cpp
  USES lm_async lm_measure lm_pace)
