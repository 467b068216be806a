lockmark_library(lm_faulty OPTIMIZE O2
  SOURCES faulty.cpp wrapper.cpp USES lm_memory fmt::fmt)
lockmark_test(faulty_test SOURCES faulty_test.cpp USES lm_faulty lm_conformance
  LABELS unit threaded)
