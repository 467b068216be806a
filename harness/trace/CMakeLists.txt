find_library(LOCKMARK_CSV csv REQUIRED)
lockmark_library(lm_trace
  SOURCES columns.cpp csv_rows.cpp input.cpp json_rows.cpp key_census.cpp recording.cpp rows.cpp
    spool.cpp values.cpp
  USES lm_config fmt::fmt nlohmann_json::nlohmann_json ZLIB::ZLIB ${LOCKMARK_CSV})
lockmark_test(trace_test SOURCES recording_test.cpp rows_test.cpp USES lm_trace LABELS unit)
lockmark_fuzz(rows_fuzz SOURCES rows_fuzz.cpp FUZZES lm_trace LONGEST 512)
