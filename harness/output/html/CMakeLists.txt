# Debian's libjs-chart.js; embedded, so that a report needs no network and no second file.
find_file(LOCKMARK_CHART_JS
  NAMES chart.min.js Chart.min.js chart.umd.min.js chart.umd.js chart.js Chart.js
  PATHS /usr/share/javascript/chart.js /usr/share/nodejs/chart.js/dist
  NO_DEFAULT_PATH REQUIRED)
set(lm_report_assets ${CMAKE_CURRENT_BINARY_DIR}/generated/assets.cpp)
set(lm_report_texts format.js charts.js heatmap.js report.js live.js)
list(TRANSFORM lm_report_texts PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
add_custom_command(
  OUTPUT ${lm_report_assets}
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${CMAKE_CURRENT_SOURCE_DIR} -DCHART_JS=${LOCKMARK_CHART_JS}
    -DVERSION=${PROJECT_VERSION} -DOUTPUT=${lm_report_assets}
    -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS embed.cmake ${LOCKMARK_CHART_JS} ${lm_report_texts} VERBATIM)

lockmark_library(lm_report_html OPTIMIZE Og
  SOURCES bar_charts.cpp chart_sheet.cpp course.cpp course_charts.cpp curve.cpp
    live_page.cpp overview_data.cpp page.cpp run_data.cpp subject.cpp
    wait_picture.cpp
  USES lm_report lm_stats fmt::fmt nlohmann_json::nlohmann_json)
lockmark_generated(lm_report_html assets ${lm_report_assets})
lockmark_templates(lm_report_html lockmark::report::html)

lockmark_test(report_html_test
  SOURCES course_test.cpp page_test.cpp testing/sample_runs.cpp
    template_test.cpp
  USES lm_sample_result lm_report_html lm_run LABELS unit)
# Starts Chromium, headless and offline, through browser.py.
lockmark_test(report_browser_test
  SOURCES browser_test.cpp testing/sample_runs.cpp
  USES lm_sample_result lm_report_html lm_run LABELS extended)
