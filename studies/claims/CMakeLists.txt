lockmark_library(lm_claims OPTIMIZE Og
  SOURCES claim.cpp claims_command.cpp evidence.cpp read.cpp report.cpp
  USES lm_runner yaml-cpp)
lockmark_test(claims_test SOURCES claim_test.cpp USES lm_claims LABELS unit)
