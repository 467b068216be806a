#include "harness/engine/run/cluster_events.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>

#include "harness/api/external_session.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_safety.hpp"
#include "harness/job/faults/kind.hpp"

namespace lockmark::run {
namespace {

// How long a cluster may take to replace a server, and its clients to leave the old primary.
constexpr duration failover_aftermath = std::chrono::seconds{30};
// Clients may learn of a failover this much earlier than the server that lockmark asks.
constexpr duration failover_lead = std::chrono::seconds{1};

constexpr duration split_lead = std::chrono::seconds{5};

double seconds_into_window(const result& r, time_point at) {
  return to_seconds(at - from_ns(r.window_start_ns));
}

// Faults on clients and on their connections cannot change the cluster. A user's command may be
// meant to cause a failover, but a split that follows it must be reported.
bool is_caused_by_job(const housekeeping::cluster_change& change, const config::job& job,
                      const std::vector<faults::infliction>& injected) {
  const std::vector<faults::fault_plan> plans = faults::read_faults(job.faults);
  return std::ranges::any_of(injected, [&](const faults::infliction& f) {
    const faults::fault_plan& plan = plans.at(f.plan);
    if (faults::hits_participants(plan) || plan.what->of_links()) return false;
    if (f.kind == "run_command" && change.kind == "split_target") return false;
    const bool was_over = f.over && f.began + f.lasted + failover_aftermath < change.after;
    return f.began <= change.before && !was_over;
  });
}

// Stale tokens and lost updates have no examples, and therefore no time.
std::optional<time_point> first_overlap(const result& r) {
  std::optional<time_point> first;
  for (const check::violation& v : r.found.violations) {
    const time_point at = from_ns(std::max(v.first.granted_ns, v.second.granted_ns));
    if (v.certain && (!first || at < *first)) first = at;
  }
  return first;
}

bool renews_leases(const result& r) {
  return r.job.renew || found_in(r.job.options, "watchdog") == "true" ||
         declared_in(r.server_is).has_watchdog;
}

// A lease that ends while its lock is held explains an overlap without any failover. A client may
// notice its grant late, so a hold that is too long counts wherever the overlap begins.
bool outlasts_lease(const check::violation& v, const result& r) {
  const duration held{v.first.release_sent_ns - v.first.granted_ns};
  if (!renews_leases(r) && held >= r.job.lease) return true;
  return duration{v.second.granted_ns - v.first.granted_ns} >= r.job.lease * 9 / 10;
}

// The first sighting of a second server can look like a failover.
bool begins_a_split(const housekeeping::cluster_change& change,
                    const std::vector<housekeeping::cluster_change>& changes) {
  return change.kind == "failover" && std::ranges::any_of(changes, [&](const auto& other) {
           return other.kind == "split_target" && change.before + split_lead >= other.after;
         });
}

message failover_as_cause(const result& r, const housekeeping::cluster_change& change) {
  return msg<"cause_failover">(arg::seconds(seconds_into_window(r, change.before)),
                               change.old_primary, change.new_primary);
}

bool has_split(const std::vector<housekeeping::cluster_change>& changes) {
  return std::ranges::count(changes, "split_target", &housekeeping::cluster_change::kind) > 0;
}

std::optional<message> cause_of_violations(
    const result& r, const std::vector<housekeeping::cluster_change>& changes) {
  if (r.violations() == 0) return std::nullopt;
  const std::optional<time_point> first = first_overlap(r);
  // A balancer may send few connections to its second server, so a split can be noticed late.
  if (has_split(changes)) return msg<"cause_split">();
  if (std::ranges::any_of(r.faults, [](const fault_finding& f) { return f.violations > 0; })) {
    return std::nullopt;
  }
  const auto is_expiry = [&](const check::violation& v) { return outlasts_lease(v, r); };
  if (first && std::ranges::all_of(r.found.violations, is_expiry)) return std::nullopt;
  for (const housekeeping::cluster_change& change : changes) {
    if (change.kind != "failover") continue;
    const time_point until = change.before + std::max(failover_aftermath, r.job.lease);
    if (first && (*first < change.after - failover_lead || *first > until)) continue;
    return failover_as_cause(r, change);
  }
  if (r.cluster.unproven.empty() || !r.job.faults.empty()) return std::nullopt;
  return msg<"cause_unproven">(r.cluster.unproven);
}

// A balancer can switch to another server and back between two inspections. A client that
// reconnects in that moment stays on the other server unnoticed.
void note_unexplained_reconnections(result& r) {
  const auto& n = r.totals.counts;
  const std::uint64_t timeouts = n[counter::doubt_deadline] + n[counter::refused_deadline];
  if (n[counter::doubt_lost] == 0 && r.sent.reconnects <= timeouts) return;
  // An adapter reports an exception in the same way as a lost connection.
  const bool is_certain = !r.client || r.sent.reconnects > timeouts;
  const std::string doubt = fmt::format(
      "{} during the run, and lockmark cannot tell whether they all reconnected to the same "
      "cluster",
      is_certain ? "clients lost their connections"
                 : "clients had errors that may have been lost connections");
  if (r.cluster.unproven.empty()) r.cluster.unproven = doubt;
  if (std::ranges::count(r.preflight, doubt) == 0) r.preflight.push_back(doubt);
}

// Adds the changes that the job did not cause to the events and marks, and returns them.
std::vector<housekeeping::cluster_change> record_unplanned(
    result& r, const std::vector<housekeeping::cluster_change>& changes,
    const std::vector<faults::infliction>& injected, bool is_still_split) {
  std::vector<housekeeping::cluster_change> unplanned;
  for (const housekeeping::cluster_change& change : changes) {
    if (is_caused_by_job(change, r.job, injected)) continue;
    if (is_still_split && begins_a_split(change, changes)) continue;
    unplanned.push_back(change);
    const double from_s = seconds_into_window(r, change.after);
    const double until_s = seconds_into_window(r, change.before);
    r.cluster.events.push_back({change.kind, from_s, until_s, change.what});
    const std::string text = fmt::format("{} (noticed at {:.1f} s)", text_of(change.what), until_s);
    r.marks.push_back({from_s, until_s - from_s, change.kind, text, false});
  }
  if (!unplanned.empty()) std::ranges::stable_sort(r.marks, {}, &mark::at_s);
  return unplanned;
}

// Only overlaps have a time, so the other kinds of violations cannot be kept.
void drop_violations_after(result& r, time_point limit) {
  findings& found = r.found;
  std::erase_if(found.overlaps, [&](const check::overlap& o) { return from_ns(o.at_ns) > limit; });
  std::erase_if(found.violations, [&](const check::violation& v) {
    return from_ns(std::max(v.first.granted_ns, v.second.granted_ns)) > limit;
  });
  if (found.violations.empty()) found.violation_holds = {};
  found.certain_violations = found.overlaps.size();
  found.possible_violations = found.stale_tokens = found.lost_updates = 0;
  if (found.guard) found.guard.emplace();
  r.totals.counts[counter::broken_promises] = 0;
  for (fault_finding& f : r.faults) f.violations = std::min(f.violations, found.certain_violations);
}

}  // namespace

bool add_removal(result& r, const housekeeping::removed_data& removed,
                 const std::vector<faults::infliction>& injected, time_point now) {
  // A server that the job stops or restarts interrupts the heartbeats, and may lose its data.
  const housekeeping::cluster_change lapse{
      .kind = "removal", .what = removed.what, .after = removed.after, .before = now};
  if (is_caused_by_job(lapse, r.job, injected)) return false;
  drop_violations_after(r, removed.after);
  erase_findings(r.shortfalls, finding_type::locks_not_held);
  r.shortfalls.insert(r.shortfalls.begin(), removed.what);
  return true;
}

void add_cluster_changes(result& r, const std::vector<housekeeping::cluster_change>& changes,
                         const std::vector<faults::infliction>& injected, bool is_still_split) {
  const auto unplanned = record_unplanned(r, changes, injected, is_still_split);
  if (changes.empty() && r.job.faults.empty() && r.how == ending::complete) {
    note_unexplained_reconnections(r);
  }
  r.cluster.cause = cause_of_violations(r, unplanned);
  if (unplanned.empty() || (!is_still_split && !has_split(unplanned))) return;
  // That message blames the client for locks that another server has.
  erase_findings(r.shortfalls, finding_type::locks_not_held);
  r.shortfalls.push_back(msg<"split_results">());
}

void add_resource_changes(result& r, const std::vector<housekeeping::cluster_change>& changes,
                          const std::vector<faults::infliction>& injected, bool is_still_split) {
  std::vector<housekeeping::cluster_change> named = changes;
  for (housekeeping::cluster_change& change : named) {
    if (change.kind == "failover") {
      change.what =
          msg<"failover_of_part">(change.old_primary, change.new_primary, "resource.target");
    } else {
      change.what = (change.kind == "read_only" ? msg<"resource_read_only">
                                                : msg<"resource_split">)(change.reason);
    }
  }
  // Of the job's faults, only a user's command can reach these servers.
  std::vector<faults::infliction> commands = injected;
  std::erase_if(commands, [](const faults::infliction& f) { return f.kind != "run_command"; });
  const auto unplanned = record_unplanned(r, named, commands, is_still_split);
  if (unplanned.empty()) return;
  const bool needs_cause =
      !r.cluster.cause && r.found.lost_updates > 0 && r.violations() == r.found.lost_updates;
  const auto failover =
      std::ranges::find(unplanned, "failover", &housekeeping::cluster_change::kind);
  if (is_still_split || has_split(unplanned)) {
    r.shortfalls.push_back(msg<"resource_split_results">());
    if (needs_cause) r.cluster.cause = msg<"cause_resource_split">();
  } else if (needs_cause && failover != unplanned.end()) {
    r.cluster.cause = failover_as_cause(r, *failover);
  }
}

void subtract_overhead(server_counters& counted, const housekeeping::counter_overhead& overhead,
                       std::uint64_t rounds, std::uint64_t readings) {
  for (auto& [name, count] : counted) {
    const bool counts_commands = name == "commands" || name.starts_with("cmd.");
    if (!counts_commands || !overhead.per_round.contains(name)) continue;
    count -= std::min(
        count, rounds * overhead.per_round.at(name) + readings * overhead.per_reading.at(name));
  }
}

}  // namespace lockmark::run
