lockmark_library(lm_table OPTIMIZE Og
  SOURCES peak_search.cpp table_maker_peak.cpp warm_up.cpp
    saved_table.cpp table_lines.cpp table_maker.cpp table_record.cpp
    table_sweep.cpp targets_file.cpp comparison/changes.cpp comparison/comparison.cpp
    comparison/overview.cpp comparison/side_by_side.cpp
    comparison/sweep.cpp comparison/sweep_verdicts.cpp
    comparison/topologies.cpp rows/closing.cpp rows/columns.cpp rows/footnotes.cpp rows/language.cpp
    rows/findings.cpp rows/operations.cpp rows/pull_request.cpp rows/short_verdict.cpp
    rows/summary.cpp rows/table.cpp
  USES lm_runner)
lockmark_test(table_unit_test
  SOURCES peak_search_test.cpp sweep_test.cpp table_lines_test.cpp comparison/comparison_test.cpp
    comparison/side_by_side_test.cpp comparison/summary_test.cpp
    rows/closing_test.cpp rows/footnotes_test.cpp rows/language_test.cpp rows/names_test.cpp
    rows/pull_request_test.cpp rows/style_test.cpp rows/table_test.cpp
  USES lm_table lm_sample_result LABELS unit)
