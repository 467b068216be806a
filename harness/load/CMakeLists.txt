lockmark_library(lm_load
  SOURCES actor.cpp batching.cpp cycle_load.cpp cycle_replay.cpp thread_worker_pool.cpp worker.cpp
  USES lm_async lm_measure lm_pace)
