// Exact percentiles of the last few seconds of a run. The buckets of the exported histograms are
// too wide for that: an estimate from them can be off by half.
//
// A run reports cumulative histograms once a second. The difference between the newest report and
// an earlier one has the times that were recorded in between.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "harness/analysis/live.hpp"
#include "harness/output/metrics/family_builder.hpp"

namespace lockmark::metrics {

class recent_percentiles {
 public:
  // Adds the gauge to `out`. Use one object for each run.
  void add(const run::live_view& now, family_builder& out);

 private:
  // Long enough for a scrape every five seconds to miss nothing.
  static constexpr std::size_t window_reports = 5;

  void add_series(const char* name, const stats::histogram& times, std::uint64_t failed,
                  family_builder& out);

  using counts_by_ns = std::map<std::int64_t, std::int64_t>;
  std::map<std::string, std::deque<counts_by_ns>> reports_;
};

}  // namespace lockmark::metrics
