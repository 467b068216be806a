lockmark_library(lm_stored OPTIMIZE Og
  SOURCES decode.cpp run_record.cpp
  USES lm_base fmt::fmt nlohmann_json::nlohmann_json)
lockmark_test(stored_test SOURCES decode_test.cpp USES lm_stored LABELS unit)
