lockmark_library(lm_report
  SOURCES cause.cpp caveats.cpp escape.cpp fault_matrix.cpp fault_output.cpp figures.cpp formats.cpp
    hold_bars.cpp junit.cpp load_text.cpp markdown.cpp names.cpp output.cpp provenance.cpp
    ranking.cpp read.cpp record.cpp row.cpp run_brief.cpp run_text.cpp text.cpp timeline.cpp
    cross_check.cpp verdict_view.cpp wrap.cpp
    sheet/chart.cpp sheet/sheet_html.cpp sheet/sheet_markdown.cpp sheet/sheet_terminal.cpp
    sheet/terminal_table.cpp
    table/closing.cpp table/columns.cpp table/footnotes.cpp table/language.cpp
    table/pull_request.cpp table/table.cpp
  USES lm_base lm_stats lm_templates lm_verdict fmt::fmt nlohmann_json::nlohmann_json)
lockmark_templates(lm_report lockmark::report)
lockmark_templates(lm_report lockmark::report::sheet_page sheet)
lockmark_test(report_test
  SOURCES cause_test.cpp caveats_test.cpp
    table/closing_test.cpp fault_matrix_test.cpp hold_bars_test.cpp
    junit_test.cpp table/language_test.cpp table/pull_request_test.cpp read_test.cpp
    run_text_test.cpp schema_test.cpp style_test.cpp table/table_test.cpp text_test.cpp
    timeline_test.cpp verdict_outputs_test.cpp escape_test.cpp names_test.cpp sheet/sheet_test.cpp
  USES lm_sample_result lm_report lm_run LABELS unit)
lockmark_fuzz(report_fuzz SOURCES report_fuzz.cpp FUZZES lm_report LONGEST 60)
if(TARGET report_fuzz)
  target_compile_definitions(report_fuzz PRIVATE
    LOCKMARK_RUN_JSON="${CMAKE_CURRENT_SOURCE_DIR}/sample_run.json")
endif()
add_subdirectory(html)
add_subdirectory(comparison)
