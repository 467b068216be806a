lockmark_library(lm_inject OPTIMIZE Og
  SOURCES  fault_needs.cpp injection.cpp local_injector.cpp
    network.cpp server_links.cpp
  USES lm_base lm_config lm_async lm_faults lm_proxy lm_local)
lockmark_test(inject_unit_test
  SOURCES  fault_needs_test.cpp partition_test.cpp
  USES lm_inject LABELS unit)
# The injector starts lockmark as its proxies.
lockmark_test(local_injector_test
  SOURCES testing/injector_fixture.cpp injector_links_test.cpp local_injector_test.cpp
  USES lm_inject LABELS extended)
starts_lockmark(local_injector_test)
