lockmark_test_library(lm_conformance
  SOURCES conformance.cpp stage.cpp hammer.cpp proxy.cpp network.cpp cases_exclusion.cpp
    cases_shared.cpp cases_loss.cpp cases_quorum.cpp cases_network.cpp
    cases_optimistic.cpp parallel.cpp
  USES lm_async lm_config lm_proxy fmt::fmt)
lockmark_test(proxy_test SOURCES proxy_test.cpp network_test.cpp
  USES lm_conformance LABELS unit threaded)
lockmark_test(conformance_test SOURCES conformance_test.cpp
  USES lm_conformance lm_memory LABELS unit threaded)
lockmark_test(parallel_test SOURCES parallel_test.cpp USES lm_conformance LABELS unit)
