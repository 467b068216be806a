lockmark_library(lm_claims SOURCES claim.cpp evidence.cpp read.cpp report.cpp
  USES lm_base lm_config lm_report yaml-cpp fmt::fmt nlohmann_json::nlohmann_json)
lockmark_test(claims_test SOURCES claim_test.cpp USES lm_claims lm_workloads LABELS unit)
