#include "harness/output/metrics/recent_percentiles.hpp"

#include <cmath>

#include "harness/base/lists.hpp"

namespace lockmark::metrics {

void recent_percentiles::add_series(const char* name, const stats::histogram& times,
                                    std::uint64_t failed, family_builder& out) {
  constexpr std::int64_t never_ns = INT64_MAX;
  counts_by_ns recent{{never_ns, static_cast<std::int64_t>(failed)}};
  times.for_each_bucket([&](std::int64_t, std::int64_t ns, std::int64_t n) { recent[ns] = n; });
  std::deque<counts_by_ns>& reports = reports_[name];
  if (reports.empty()) reports.emplace_back();
  reports.push_back(recent);
  double total = 0;
  for (auto& [ns, n] : recent) total += static_cast<double>(n -= found_in(reports.front(), ns));
  if (reports.size() > window_reports) reports.pop_front();
  for (const auto& [label, q] : {std::pair("p50", 0.5), {"p99", 0.99}, {"p99.9", 0.999}}) {
    double seconds = std::nan("");
    double below = 0;
    for (auto at = recent.begin(); at != recent.end() && below < q * total; ++at) {
      below += static_cast<double>(at->second);
      seconds = at->first == never_ns ? HUGE_VAL : static_cast<double>(at->first) / 1e9;
    }
    out.add({{"of", name}, {"percentile", label}}, seconds);
  }
}

void recent_percentiles::add(const run::live_view& now, family_builder& out) {
  using run::series;
  const run::interval& all = now.totals;
  out.gauge("lockmark_recent_percentile_seconds",
            "Exact percentiles of the last five seconds. The latency of a job that writes covers "
            "the whole operation. +Inf falls among failed attempts.");
  const stats::histogram none;
  const stats::histogram& operations = all.writes.operation ? *all.writes.operation : none;
  add_series("latency", now.known.job.writes() ? operations : all[series::response],
             all.counts.due() - all.successful(), out);
  add_series("service", all[series::service], all.counts.not_granted(), out);
  add_series("hold", all[series::hold], 0, out);
  add_series("release", all[series::release], 0, out);
  add_series("transfer", now.found.transfer, 0, out);
  add_series("self_reacquire", now.found.self_reacquire, 0, out);
  add_series("timer", all[series::timer_lag], 0, out);
  add_series("queue", all[series::queue_lag], 0, out);
  add_series("loop", all[series::loop_lag], 0, out);
}

}  // namespace lockmark::metrics
