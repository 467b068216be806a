lockmark_test_library(lm_conformance SOURCES conformance.cpp parallel.cpp
  USES lm_audit_cases lm_framing fmt::fmt)
lockmark_test(conformance_test SOURCES conformance_test.cpp
  USES lm_conformance lm_memory LABELS unit threaded)
lockmark_test(parallel_test SOURCES parallel_test.cpp USES lm_conformance LABELS unit)
