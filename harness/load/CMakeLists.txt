lockmark_library(lm_load
  SOURCES actor.cpp thread_worker_pool.cpp worker.cpp
  USES lm_async lm_measure lm_pace)
