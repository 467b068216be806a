// The sections of a run's record about its attempts: counts, latencies, mixes, bursts, standby and
// deadlocks.
#include <array>

#include "harness/analysis/diagnosis/deadlocks.hpp"
#include "harness/analysis/diagnosis/standby.hpp"
#include "harness/analysis/diagnosis/wait_analysis.hpp"
#include "harness/analysis/diagnosis/writes.hpp"
#include "harness/analysis/sections.hpp"
#include "harness/job/operations.hpp"

namespace lockmark::run {
namespace {

constexpr std::array saved_quantiles{0.5, 0.9, 0.95, 0.99, 0.999, 0.9999};

stored::run_record::quantiles_section quantiles_section(const result& r) {
  // The checker also sees the waits of clients that died or never returned.
  const stats::quantile_ns longest_wait{longest_client_wait_ns(r),
                                        r.totals.longest_uncounted.censored};
  return {.response = over_all_attempts(r.responses(), r.bootstrap, r.job.seed,
                                        longest_of(longest_wait, r.totals.longest_uncounted)),
          .service = over_all_attempts(r.totals.all_attempts(series::service), {}, r.job.seed,
                                       longest_wait)};
}

stored::operation operation_section(const result& r, const config::operation& o,
                                    const operation_totals& totals) {
  const tally& n = totals.counts;
  const auto successful = r.job.writes() ? totals.writes.successful() : n[counter::granted];
  return {
      .name = o.name,
      .share = o.share,
      .keys_per_attempt = o.keys_per_attempt,
      .wait_ns = o.wait.count(),
      .counts = counts_section(n),
      .success_rate = ratio(successful, n.due()),
      .tps = ratio(successful - totals.writes[write_ending::sold_out], selling_time_s(r)),
      .samples = n.attempts(),
      .response = over_all_attempts(totals.responses(), {}, r.job.seed, totals.longest_uncounted)};
}

std::vector<stored::operation> operations_section(const result& r) {
  std::vector<stored::operation> all;
  if (r.job.operations.empty()) return all;
  const operation_totals none;
  for (const config::operation& o : config::operations_of(r.job)) {
    const std::size_t n = all.size();
    all.push_back(
        operation_section(r, o, n < r.totals.operations.size() ? r.totals.operations[n] : none));
  }
  return all;
}

std::vector<stored::operation> roles_section(const result& r) {
  std::vector<stored::operation> all;
  for (std::size_t n = r.totals.roles.size(); n-- > 0;) {
    config::operation role = config::operations_of(r.job).front();
    role.name = n == 1 ? "readers" : "writers";
    if (!r.job.operations.empty()) role.name = "all " + role.name;  // no operation has such a name
    role.share = n == 1 ? r.job.read_share : 1 - r.job.read_share;
    role.wait = r.job.shortest_wait();
    all.push_back(operation_section(r, role, r.totals.roles[n]));
  }
  return all;
}

stored::burst_section burst_section(const result& r) {
  stored::burst_section s;
  s.requests = r.job.burst;
  if (r.job.rate) s.per_s = number(r.job.rate->per_second());
  if (r.how == ending::complete && !has_finding(r.shortfalls, finding_type::burst_unfinished))
    s.length_ns = exact_time(r.window_ns);
  return s;
}

stored::deadlocks_section deadlocks_section(const result& r) {
  stored::deadlocks_section s;
  s.cycles = r.found.deadlocks.cycles;
  s.aborted_attempts = r.totals.deadlock_victims;
  for (const waits::deadlock::member& m : r.found.deadlocks.shortest.members)
    s.cycle.push_back({m.client, key_name(r, m.holds), key_name(r, m.awaits)});
  s.text = describe_deadlocks(r);
  return s;
}

}  // namespace

stored::counts_section counts_section(const tally& counts) {
  stored::counts_section s;
  std::size_t next = 0;
  stored::for_each_field(s, [&](std::string_view, std::uint64_t& n) {
    n = &n == &s.attempts ? counts.attempts() : counts[static_cast<counter>(next++)];
  });
  return s;
}

// Quantiles that the count supports; the maximum always.
stored::distribution distribution_section(const stats::histogram& values) {
  if (values.empty()) return {};
  const auto at = [&values](double q) {
    return stats::is_supported(q, values.count()) ? quantile_of(values, q) : std::nullopt;
  };
  return {.count = static_cast<std::uint64_t>(values.count()),
          .mean_ns = number(values.mean_ns()),
          .p50_ns = at(0.5),
          .p90_ns = at(0.9),
          .p99_ns = at(0.99),
          .p999_ns = at(0.999),
          .max_ns = values.max_ns()};
}

stored::latencies over_all_attempts(const stats::attempts& all,
                                    const stats::interval_bootstrap& series, std::uint64_t seed,
                                    const stats::quantile_ns& longest_other) {
  stored::latencies s;
  const bool censored = all.censored > 0;
  s.n = all.count();
  s.granted = all.granted.count();
  s.not_granted = static_cast<std::uint64_t>(all.censored);
  const stats::histogram failed = all.failed != nullptr ? all.failed->both() : stats::histogram{};
  stats::histogram timed = all.granted;
  timed.merge(failed);
  const stats::quantile_ns longest = longest_of({timed.max_ns(), censored}, longest_other);
  if (s.n > 0) s.mean_ns = time_of({std::llround(timed.empty() ? 0 : timed.mean_ns()), censored});
  if (s.n > 0 || longest.value_ns > 0) s.max_ns = time_of(longest);
  for (const auto& e : stats::estimate_quantiles(all, series, saved_quantiles, seed)) {
    s.quantiles.push_back(
        {.q = e.q, .n = e.n, .supported = e.supported, .refused = e.value.refused});
    if (!e.supported) continue;
    s.quantiles.back().value_ns = time_of(e.value);
    s.quantiles.back().low_ns = time_of(e.interval.low);
    s.quantiles.back().high_ns = time_of(e.interval.high);
  }
  s.of_grants = distribution_section(all.granted);
  s.of_failures = distribution_section(failed);
  return s;
}

void add_attempt_sections(const result& r, stored::run_record& to) {
  to.quantiles = quantiles_section(r);
  to.operations = operations_section(r);
  to.roles = roles_section(r);
  if (r.job.burst > 0) to.burst = burst_section(r);
  if (r.job.is_standby() && r.window_ns > 0) {
    to.standby = {.takeover_ns = slowest_takeover(r).transform(time_of),
                  .holder_died = r.found.orphaned > 0,
                  .text = describe_takeover(r)};
  }
  if (deadlocks_of(r) > 0) to.deadlocks = deadlocks_section(r);
}

}  // namespace lockmark::run
