lockmark_library(lm_stats OPTIMIZE O2 ALSO_IN_DEBUG
  SOURCES histogram.cpp hdr_encoding.cpp hlog.cpp confidence.cpp bootstrap.cpp stationarity.cpp
    littles_law.cpp median.cpp censored.cpp distributions.cpp
  HOT_SOURCES fairness.cpp
  USES fmt::fmt ZLIB::ZLIB OpenSSL::Crypto)
# Outside the batches, an edit elsewhere does not compile Boost.Math again.
set_source_files_properties(distributions.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
lockmark_test(stats_test
  SOURCES histogram_test.cpp hdr_encoding_test.cpp hlog_test.cpp random_test.cpp fairness_test.cpp
    confidence_test.cpp stationarity_test.cpp littles_law_test.cpp median_test.cpp
    distributions_test.cpp
  USES lm_stats LABELS unit)
lockmark_test(stats_simulation_test
  SOURCES confidence_simulation_test.cpp USES lm_stats LABELS simulation)
# Starts java: HdrHistogram's own reader is the oracle for our files.
lockmark_test(stats_hlog_oracle_test SOURCES hlog_oracle_test.cpp USES lm_stats LABELS server)
lockmark_benchmark(stats_bench SOURCES stats_bench.cpp USES lm_stats)
lockmark_fuzz(hlog_fuzz SOURCES hlog_fuzz.cpp FUZZES lm_stats LONGEST 1024)
lockmark_fuzz(hdr_encoding_fuzz SOURCES hdr_encoding_fuzz.cpp FUZZES lm_stats)
