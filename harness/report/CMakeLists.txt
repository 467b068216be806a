lockmark_library(lm_report
  SOURCES cause.cpp caveats.cpp run_brief.cpp table/footnotes.cpp
    table/closing.cpp table/columns.cpp figures.cpp fault_matrix.cpp
    fault_matrix_text.cpp formats.cpp hold_bars.cpp junit.cpp load_text.cpp
    table/language.cpp markdown.cpp table/pull_request.cpp ranking.cpp read.cpp row.cpp run_text.cpp
    table/table.cpp table/table_terminal.cpp text.cpp timeline.cpp xml.cpp
  USES lm_base lm_stats lm_templates fmt::fmt nlohmann_json::nlohmann_json)
lockmark_templates(lm_report lockmark::report)
lockmark_test(report_test
  SOURCES cause_test.cpp caveats_test.cpp
    table/closing_test.cpp fault_matrix_test.cpp hold_bars_test.cpp
    junit_test.cpp table/language_test.cpp table/pull_request_test.cpp read_test.cpp
    run_text_test.cpp schema_test.cpp style_test.cpp table/table_test.cpp text_test.cpp
    timeline_test.cpp verdict_outputs_test.cpp
  USES lm_sample_result lm_report lm_run LABELS unit)
lockmark_fuzz(report_fuzz SOURCES report_fuzz.cpp FUZZES lm_report LONGEST 60)
if(TARGET report_fuzz)
  target_compile_definitions(report_fuzz PRIVATE
    LOCKMARK_RUN_JSON="${CMAKE_CURRENT_SOURCE_DIR}/sample_run.json")
endif()
add_subdirectory(html)
add_subdirectory(sheet)
add_subdirectory(comparison)
