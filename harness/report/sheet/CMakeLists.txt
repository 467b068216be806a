lockmark_library(lm_sheet SOURCES sheet_html.cpp sheet_text.cpp USES lm_report_html)
lockmark_templates(lm_sheet lockmark::report::sheet_page)
lockmark_test(sheet_test SOURCES sheet_test.cpp USES lm_sheet LABELS unit)
