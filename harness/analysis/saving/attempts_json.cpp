// The sections of run.json about special kinds of attempt: mixes, bursts, standby and deadlocks.
#include <algorithm>

#include "harness/analysis/diagnosis/deadlocks.hpp"
#include "harness/analysis/diagnosis/standby.hpp"
#include "harness/analysis/diagnosis/wait_analysis.hpp"
#include "harness/analysis/diagnosis/writes.hpp"
#include "harness/analysis/json_values.hpp"
#include "harness/job/operations.hpp"

namespace lockmark::run {
namespace {

json operation_json(const result& r, const config::operation& o, const operation_totals& totals) {
  const tally& n = totals.counts;
  json counts{{"attempts", n.attempts()}};
  for (std::size_t c = 0; c <= static_cast<std::size_t>(counter::dropped); ++c) {
    counts[std::string(counter_names[c])] = n[static_cast<counter>(c)];
  }
  const auto successful = r.job.writes() ? totals.writes.successful() : n[counter::granted];
  const auto completed = successful - totals.writes[write_ending::sold_out];
  return {{"name", o.name},
          {"share", o.share},
          {"keys_per_attempt", o.keys_per_attempt},
          {"wait_ns", o.wait.count()},
          {"counts", std::move(counts)},
          {"success_rate", ratio(static_cast<double>(successful), static_cast<double>(n.due()))},
          {"tps", ratio(static_cast<double>(completed), selling_time_s(r))},
          {"samples", n.attempts()},
          {"response", over_all_attempts(totals.responses(), stats::interval_bootstrap{},
                                         r.job.seed, totals.longest_uncounted)}};
}

}  // namespace

json operations_section(const result& r) {
  json all = json::array();
  if (r.job.operations.empty()) return all;
  const operation_totals none;
  for (const config::operation& o : config::operations_of(r.job)) {
    const std::size_t n = all.size();
    all.push_back(
        operation_json(r, o, n < r.totals.operations.size() ? r.totals.operations[n] : none));
  }
  return all;
}

json roles_section(const result& r) {
  json all = json::array();
  for (std::size_t n = r.totals.roles.size(); n-- > 0;) {
    config::operation role = config::operations_of(r.job).front();
    role.name = n == 1 ? "readers" : "writers";
    if (!r.job.operations.empty()) role.name = "all " + role.name;  // no operation has such a name
    role.share = n == 1 ? r.job.read_share : 1 - r.job.read_share;
    role.wait = r.job.shortest_wait();
    all.push_back(operation_json(r, role, r.totals.roles[n]));
  }
  return all;
}

json burst_section(const result& r) {
  if (r.job.burst == 0) return {};
  const bool has_ended =
      r.how == ending::complete && !has_finding(r.shortfalls, finding_type::burst_unfinished);
  return {{"requests", r.job.burst},
          {"per_s", r.job.rate ? number(r.job.rate->per_second()) : json()},
          {"length_ns", has_ended ? json(r.window_ns) : json()}};
}

json standby_section(const result& r) {
  if (!r.job.is_standby() || r.window_ns <= 0) return {};
  const std::optional<stats::quantile_ns> takeover = slowest_takeover(r);
  return {{"takeover_ns", takeover ? time_ns(*takeover) : json()},
          {"holder_died", r.found.orphaned > 0},
          {"text", describe_takeover(r)}};
}

json deadlocks_section(const result& r) {
  if (deadlocks_of(r) == 0) return {};
  json cycle = json::array();
  for (const waits::deadlock::member& m : r.found.deadlocks.shortest.members) {
    cycle.push_back(
        {{"client", m.client}, {"holds", key_name(r, m.holds)}, {"awaits", key_name(r, m.awaits)}});
  }
  return {{"cycles", r.found.deadlocks.cycles},
          {"aborted_attempts", r.totals.deadlock_victims},
          {"cycle", std::move(cycle)},
          {"text", describe_deadlocks(r)}};
}

}  // namespace lockmark::run
