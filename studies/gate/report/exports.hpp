// The candidate's metrics in the formats of tools that track benchmarks over time.
#pragma once

#include <string>
#include <vector>

#include "studies/gate/report/history.hpp"

namespace lockmark::gate {

// CSV for Apache Otava, which rejects empty cells. A value that a session did not measure is `nan`.
// Sessions that measured nothing are left out, because Otava finds no change near a `nan`.
std::string otava_csv(const std::vector<history_record>& history);

// For the `customSmallerIsBetter` tool of github-action-benchmark. Throughput and success rate are
// inverted, so that smaller is better for them too.
std::string benchmark_action_json(const outcome& o);

// Bencher Metric Format, with one benchmark per metric. `version` is 0 or 1. In version 1, the
// candidate's lock is a parameter, so that each lock has its own series.
std::string bencher_json(const outcome& o, int version);

}  // namespace lockmark::gate
