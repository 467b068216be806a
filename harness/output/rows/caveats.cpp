#include "harness/output/rows/caveats.hpp"

#include <algorithm>
#include <vector>

namespace lockmark::report {
namespace {

constexpr double no_quantile = 2;

// 1 for the maximum and other single times.
double quantile_of(const figure& f) {
  if (f.q > 0) return f.q;
  return f.name.ends_with("p50") ? 0.5 : f.name.ends_with("p99") ? 0.99 : 1;
}

// Earlier formats have no range, so their marks follow from the types of their reasons.
affected_metrics affected_by_reasons(const stored::run_record& run) {
  constexpr double negligible_stall_share = 0.05;  // of p99
  constexpr double steal_that_moves_median = 0.2;
  const std::vector<message>& reasons = run.verdict.messages;
  const auto has = [&reasons](finding_type t) { return has_finding(reasons, t); };
  if (has(finding_type::starved)) return {.is_own_limit = false};
  if (reasons.empty() || !std::ranges::all_of(reasons, is_host_noise, &message::type)) return {};
  if (has(finding_type::steal) && run.harness.steal_share > steal_that_moves_median) {
    return {.is_own_limit = false};
  }
  const stored::distribution& stalls = run.durations.hiccup;
  const stored::number stall = stalls.p999_ns ? stalls.p999_ns : stalls.max_ns;
  const double p99_ns = read_figure(known_figure("p99"), run).value.value_or(0);
  const bool reach_tail = has(finding_type::short_stalls) || has(finding_type::freeze) || !stall ||
                          *stall > negligible_stall_share * p99_ns;
  return {.throughput = has(finding_type::freeze) || has(finding_type::steal),
          .from_quantile = reach_tail ? 0.75 : no_quantile,
          .is_own_limit = false};
}

// The time of the entry for `q` in a list of quantiles.
std::optional<double> time_at(const std::vector<stored::quantile>& all, double q) {
  for (const stored::quantile& entry : all) {
    if (entry.q == q && entry.value_ns && !entry.value_ns->censored)
      return static_cast<double>(entry.value_ns->ns);
  }
  return std::nullopt;
}

}  // namespace

bool affected_metrics::includes(const figure& f) const {
  if (f.in == unit::rate) return throughput;
  return f.in == unit::time && f.from != source::server && includes_quantile(quantile_of(f));
}

double affected_metrics::gain(const figure& f) const {
  if (!includes(f)) return 1;
  return f.in == unit::rate ? tps_gain : quantile_of(f) <= 0.5 ? median_gain : tail_gain;
}

affected_metrics affected_metrics_of(const stored::run_record& run) {
  if (!run.verdict.noise || run.verdict.noise->source.empty()) return affected_by_reasons(run);
  const stored::noise_section& range = *run.verdict.noise;
  affected_metrics found{.throughput = range.marks_tps,
                         .from_quantile = range.marks_from_quantile.value_or(no_quantile),
                         .is_own_limit = range.source != "host"};
  const auto is_unmeasured = [](finding_type t) {
    return t == finding_type::starved || is_generator_limit(t);
  };
  if (std::ranges::any_of(run.verdict.messages, is_unmeasured, &message::type)) return found;
  const auto gain_of = [&run](const char* name) {
    const reading seen = read_figure(known_figure(name), run);
    return std::max(1.0, seen.value.value_or(0) /
                             std::max(1.0, best_on_quiet_host(known_figure(name), seen, run)));
  };
  found.tps_gain = range.tps_gain;
  found.median_gain = gain_of("p50");
  found.tail_gain = gain_of("p99");
  return found;
}

double best_on_quiet_host(const figure& f, const reading& value, const stored::run_record& run) {
  const double seen = value.value.value_or(0);
  if (!run.verdict.noise) return value.censored ? HUGE_VAL : seen;
  const stored::noise_section& range = *run.verdict.noise;
  const double failed = 1 - run.success_rate.value_or(0);
  const double own_failures = failed - range.failed_share;
  if (value.censored && (own_failures > 1e-9 + (1 - quantile_of(f)) || range.failed_share == 0))
    return HUGE_VAL;
  if (f.name == "tps") return seen * range.tps_gain;
  if (f.name == "success_rate" || f.name == "worst_success") {
    return own_failures <= 1e-9 && failed > 0 ? 1 : std::min(1.0, seen + range.failed_share);
  }
  if (f.in != unit::time) return seen;
  // A gap or a recovery takes as long as a fault or a timeout, whatever the speed of the calls.
  if (f.name == "longest_gap" || f.name == "recovery") return seen - range.stalls_ns;
  const std::vector<stored::quantile>& best = range.best_latencies;
  // A lack of CPU time slows all calls alike, so it does not explain one that is far slower.
  const double stretched_ns =
      std::min(seen, 10 * read_figure(known_figure("p50"), run).value.value_or(seen));
  const double alone_ns =
      seen - (stretched_ns * (1 - range.time_factor)) - range.stalls_ns - range.backlog_ns;
  if (f.name == "max" || f.name == "worst_p99")
    return std::max(alone_ns, std::min(seen, time_at(best, 0.9).value_or(0)));
  const std::optional<double> best_ns = time_at(best, quantile_of(f));
  const auto all_ns = time_at(run.quantiles.response.quantiles, quantile_of(f));
  if (!best_ns || f.from == source::writes) return alone_ns;
  if (!all_ns) return std::min(seen, *best_ns);
  return std::max(alone_ns, seen * std::min(1.0, *best_ns / std::max(1.0, *all_ns)));
}

bool can_limit(finding_type reason, const figure& f) {
  const bool only_delays =
      reason == finding_type::short_stalls || reason == finding_type::cpu_pressure;
  return is_noise(reason) && (!only_delays || f.in == unit::time);
}

}  // namespace lockmark::report
