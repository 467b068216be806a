find_library(LOCKMARK_CSV csv REQUIRED)
lockmark_library(lm_trace OPTIMIZE O2 ALSO_IN_DEBUG
  SOURCES csv_records.cpp display.cpp input.cpp json_records.cpp key_census.cpp pairing.cpp
    record_file.cpp recording.cpp rows.cpp spool.cpp values.cpp vocabulary.cpp columns/columns.cpp
    columns/column_search.cpp monitor/key_groups.cpp monitor/monitor_line.cpp
    monitor/monitor_rows.cpp monitor/script_effects.cpp
  COLD_SOURCES description.cpp mapping.cpp columns/choose_events.cpp columns/choose_hold.cpp
    columns/choose_key.cpp columns/choose_marks.cpp columns/choose_time.cpp
  USES lm_config fmt::fmt nlohmann_json::nlohmann_json ZLIB::ZLIB ${LOCKMARK_CSV})
lockmark_test(trace_test
  SOURCES exports_test.cpp mapping_test.cpp pairing_test.cpp recording_test.cpp rows_test.cpp
    columns/columns_test.cpp
  USES lm_trace LABELS unit)
lockmark_fuzz(rows_fuzz SOURCES rows_fuzz.cpp FUZZES lm_trace LONGEST 512)
lockmark_fuzz(mapping_fuzz SOURCES mapping_fuzz.cpp FUZZES lm_trace LONGEST 128)
