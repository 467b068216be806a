lockmark_library(lm_report OPTIMIZE Og
  SOURCES output.cpp provenance.cpp verdict_view.cpp data/record.cpp data/timeline.cpp
    junit/junit.cpp junit/run_case.cpp
    rows/cause.cpp rows/caveats.cpp rows/cross_check.cpp rows/figures.cpp rows/names.cpp
    rows/operations.cpp rows/ranking.cpp rows/read.cpp rows/row.cpp
    run/full_report.cpp run/hold_timeline.cpp run/load_facts.cpp run/run_sheet.cpp
    run/run_summary.cpp run/verdict_text.cpp run/wait_facts.cpp run/what_if.cpp
    sheet/cell_pictures.cpp sheet/chart.cpp sheet/label_layout.cpp sheet/selection.cpp
    sheet/sheet.cpp sheet/sheet_html.cpp sheet/sheet_markdown.cpp sheet/sheet_summary.cpp
    sheet/sheet_terminal.cpp sheet/terminal_table.cpp sheet/timeline_picture.cpp
    sheet/sequence.cpp
    text/escape.cpp text/formats.cpp text/markdown.cpp text/text.cpp
    text/wrap.cpp
  USES lm_base lm_stats lm_templates lm_verdict nlohmann_json::nlohmann_json)
lockmark_templates(lm_report lockmark::report::junit_file junit)
lockmark_templates(lm_report lockmark::report::sheet_page sheet)
lockmark_test(report_test
  SOURCES data/timeline_test.cpp junit/junit_test.cpp rows/cause_test.cpp rows/caveats_test.cpp
    rows/read_test.cpp rows/schema_test.cpp run/hold_timeline_test.cpp run/run_sheet_test.cpp
    run/run_summary_test.cpp run/wait_facts_test.cpp sheet/sheet_test.cpp sheet/summary_test.cpp
    sheet/sequence_test.cpp text/escape_test.cpp text/text_test.cpp
  USES lm_sample_result lm_report lm_run LABELS unit)
add_subdirectory(html)

add_subdirectory(effects)
add_subdirectory(limits)
add_subdirectory(metrics)
