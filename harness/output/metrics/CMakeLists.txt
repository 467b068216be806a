find_package(prometheus-cpp REQUIRED)
find_package(CURL REQUIRED)

lockmark_library(lm_metrics OPTIMIZE Og
  SOURCES address.cpp published.cpp exporter.cpp families.cpp family_builder.cpp pusher.cpp
    recent_percentiles.cpp results.cpp
  USES lm_run lm_report prometheus-cpp::pull CURL::libcurl)
lockmark_test_library(lm_metrics_testing
  SOURCES testing/test_scrape.cpp USES lm_metrics lm_sample_result)
lockmark_test(metrics_test
  SOURCES address_test.cpp exporter_test.cpp families_test.cpp results_test.cpp
  USES lm_sample_result lm_metrics_testing LABELS unit)
lockmark_test(metrics_board_test
  SOURCES published_test.cpp
  USES lm_sample_result lm_metrics_testing LABELS unit threaded)
lockmark_benchmark(metrics_bench
  SOURCES metrics_bench.cpp
  USES lm_sample_result lm_metrics)
