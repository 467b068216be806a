find_library(LOCKMARK_CSV csv REQUIRED)
lockmark_library(lm_trace OPTIMIZE O2 ALSO_IN_DEBUG
  SOURCES coarse_times.cpp columns.cpp csv_layout.cpp csv_records.cpp csv_splitter.cpp
    digit_groups.cpp display.cpp input.cpp json_flattener.cpp json_records.cpp key_census.cpp
    key_groups.cpp monitor_line.cpp monitor_rows.cpp pairing.cpp record_file.cpp recording.cpp
    row_parser.cpp rows.cpp sample.cpp script_effects.cpp spool.cpp values.cpp vocabulary.cpp
  COLD_SOURCES choose_events.cpp choose_hold.cpp choose_key.cpp choose_marks.cpp choose_time.cpp
    column_search.cpp description.cpp mapping.cpp
  USES lm_config fmt::fmt nlohmann_json::nlohmann_json ZLIB::ZLIB ${LOCKMARK_CSV})
lockmark_test(trace_test
  SOURCES columns_test.cpp exports_test.cpp mapping_test.cpp pairing_test.cpp recording_test.cpp
    rows_test.cpp
  USES lm_trace LABELS unit)
lockmark_fuzz(rows_fuzz SOURCES rows_fuzz.cpp FUZZES lm_trace LONGEST 512)
lockmark_fuzz(mapping_fuzz SOURCES mapping_fuzz.cpp FUZZES lm_trace LONGEST 128)
