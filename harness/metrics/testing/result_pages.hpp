// For tests: the results of a command as Prometheus would scrape them.
#pragma once

#include <prometheus/text_serializer.h>

#include "harness/metrics/results.hpp"
#include "harness/metrics/testing/test_scrape.hpp"
#include "harness/result/result_json.hpp"
#include "harness/result/testing/sample_result.hpp"

namespace lockmark::metrics {

inline report::row sample_row() {
  return report::row_of({"sample", run::to_json(run::sample_run().r)});
}

inline scrape page_of(const command_results& results) {
  return scrape(prometheus::TextSerializer().Serialize(results.exported()));
}

}  // namespace lockmark::metrics
