#include "studies/gate/decision/latencies.hpp"

#include <algorithm>
#include <fstream>

#include "harness/base/stats/hlog.hpp"

namespace lockmark::gate {
namespace {

double timeout_ns_of(const report::recorded_run& run) {
  return static_cast<double>(run.run.wait_ns);
}

}  // namespace

bool failed_early(const report::reading& percentile, const report::recorded_run& run) {
  return percentile.refused ||
         (percentile.censored && 2 * percentile.value.value_or(0) < timeout_ns_of(run));
}

double ranking_value(const report::reading& percentile, const report::recorded_run& run) {
  const double ns = percentile.value.value_or(0);
  return failed_early(percentile, run) ? std::max(ns, timeout_ns_of(run)) : ns;
}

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
  const auto failed = static_cast<double>(run.quantiles.response.not_granted);
  if (failed > 0) {
    const report::reading p99 = report::read_figure(report::known_figure("p99"), run);
    const report::reading longest = report::read_figure(report::known_figure("max"), run);
    const double ns = p99.censored ? ranking_value(p99, run) : longest.value.value_or(0);
    all.push_back({std::max({1.0, ns, static_cast<double>(granted.max_ns())}), failed});
  }
  return all;
}

}  // namespace lockmark::gate
