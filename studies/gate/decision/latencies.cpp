#include "studies/gate/decision/latencies.hpp"

#include <algorithm>
#include <fstream>

#include "harness/report/formats.hpp"
#include "harness/stats/hlog.hpp"

namespace lockmark::gate {

std::vector<latency_bucket> read_latencies(const report::recorded_run& run,
                                           const std::filesystem::path& folder) {
  const std::filesystem::path file = folder / "latency.hlog";
  std::error_code unreadable;
  if (!std::filesystem::is_regular_file(file, unreadable)) return {};
  std::ifstream in(file);
  stats::histogram granted;
  try {
    stats::hlog_reader reader(in, {""});
    while (const auto interval = reader.next()) {
      interval->values.for_each_bucket(
          [&granted](std::int64_t, std::int64_t ns, std::int64_t n) { granted.record(ns, n); });
    }
  } catch (const stats::hlog_error&) {
    return {};
  }
  std::vector<latency_bucket> all;
  granted.for_each_bucket([&all](std::int64_t, std::int64_t ns, std::int64_t n) {
    all.push_back({std::max(1.0, static_cast<double>(ns)), static_cast<double>(n)});
  });
  const double failed =
      report::real_of(report::look(run.content, {"quantiles", "response", "not_granted"}));
  const double wait_ns = report::real_of(report::look(run.content, {"run", "wait_ns"}));
  if (failed > 0) {
    all.push_back({std::max({1.0, wait_ns, static_cast<double>(granted.max_ns())}), failed});
  }
  return all;
}

}  // namespace lockmark::gate
