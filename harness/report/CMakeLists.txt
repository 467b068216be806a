lockmark_library(lm_report OPTIMIZE Og
  SOURCES cause.cpp caveats.cpp cross_check.cpp escape.cpp figures.cpp formats.cpp
    hold_timeline.cpp junit.cpp load_text.cpp markdown.cpp names.cpp operations.cpp output.cpp
    provenance.cpp ranking.cpp read.cpp
    record.cpp row.cpp run_brief.cpp run_numbers.cpp run_screen.cpp run_text.cpp text.cpp
    timeline.cpp verdict_view.cpp wait_text.cpp wrap.cpp
    sheet/cell_pictures.cpp sheet/chart.cpp sheet/label_layout.cpp sheet/sheet_html.cpp
    sheet/sheet_markdown.cpp sheet/sheet_terminal.cpp sheet/terminal_table.cpp
    sheet/timeline_picture.cpp
  USES lm_base lm_stats lm_templates lm_verdict nlohmann_json::nlohmann_json)
lockmark_templates(lm_report lockmark::report)
lockmark_templates(lm_report lockmark::report::sheet_page sheet)
lockmark_test(report_test
  SOURCES cause_test.cpp caveats_test.cpp escape_test.cpp hold_timeline_test.cpp junit_test.cpp
    read_test.cpp run_text_test.cpp schema_test.cpp text_test.cpp timeline_test.cpp
    run_brief_test.cpp wait_text_test.cpp
    sheet/sheet_test.cpp
  USES lm_sample_result lm_report lm_run LABELS unit)
add_subdirectory(html)
