// For tests: the results of a command as Prometheus would scrape them.
#pragma once

#include <prometheus/text_serializer.h>

#include "harness/analysis/saving/result_json.hpp"
#include "harness/analysis/testing/sample_result.hpp"
#include "harness/output/metrics/results.hpp"
#include "harness/output/metrics/testing/test_scrape.hpp"

namespace lockmark::metrics {

inline report::row sample_row() {
  return report::row_of({"sample", run::to_json(run::sample_run().r)});
}

inline scrape page_of(const command_results& results) {
  return scrape(prometheus::TextSerializer().Serialize(results.exported()));
}

}  // namespace lockmark::metrics
