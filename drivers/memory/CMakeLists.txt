lockmark_library(lm_memory OPTIMIZE O2 ALSO_IN_DEBUG
  SOURCES memory.cpp lock.cpp key_lock.cpp key_table.cpp optimistic.cpp
  USES lm_async)
lockmark_test(memory_test SOURCES memory_test.cpp USES lm_memory lm_conformance
  LABELS unit threaded)
lockmark_benchmark(memory_bench SOURCES memory_bench.cpp USES lm_memory)
