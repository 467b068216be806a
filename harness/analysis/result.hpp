// All findings of one run, as values. Reporting them is up to harness/output.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/analysis/bottleneck.hpp"
#include "harness/api/driver.hpp"
#include "harness/base/client_code.hpp"
#include "harness/base/session_override.hpp"
#include "harness/base/stats/confidence.hpp"
#include "harness/job/job.hpp"
#include "harness/job/trace/summary.hpp"
#include "harness/measure/fault_findings.hpp"
#include "harness/measure/history_checker.hpp"
#include "harness/measure/host/host.hpp"
#include "harness/measure/host/validity.hpp"
#include "harness/measure/recorder.hpp"
#include "harness/measure/resources.hpp"
#include "harness/measure/server_report.hpp"
#include "harness/measure/stage_meter.hpp"

namespace lockmark::run {

// How the run ended.
enum class ending : std::uint8_t { complete, interrupted, server_lost, failed };

// The name in run.json.
constexpr std::string_view name_of(ending e) {
  constexpr std::array names{"complete", "interrupted", "server_lost", "failed"};
  return names.at(static_cast<std::size_t>(e));
}

// One interval of the window.
struct timeline_point {
  double at_s = 0;  // since the window began
  double length_s = 0;
  std::uint64_t attempts = 0;
  std::uint64_t granted = 0;
  std::uint64_t not_granted = 0;
  stats::quantile_ns response_p50;  // of all attempts, if there are any
  stats::quantile_ns response_p99;
  std::int64_t timer_lag_p99_ns = 0;
  std::uint64_t scheduled = 0;
  // For a job that writes, these cover the whole operation.
  std::uint64_t successful = 0;
  stats::quantile_ns latency_p50{};
  stats::quantile_ns latency_p99{};
  std::optional<std::uint64_t> committed{};  // set if the job writes
  double waited_ns = 0;                      // the sum of the response times of its attempts
  bool had_no_idle_client = false;           // attempts started, but all of them from the backlog
};

// A deliberate or accidental event of the run: a stretch of its timeline.
struct mark {
  double at_s = 0;   // since the window began
  double for_s = 0;  // 0: a moment
  std::string kind;  // "kill_server", "pause_client": few distinct values, a label in Prometheus
  std::string text;  // one sentence for people
  bool is_of_job = true;  // false: nobody wanted it, such as a freeze of the machine
};

// A machine that carried a part of the load, and how its clock stood against the coordinator's.
struct load_host {
  std::string name;  // of its agent
  std::string host;
  double cores = 0;
  std::vector<std::uint32_t> participants;
  std::int64_t clock_offset_ns = 0;  // its clock - the coordinator's
  std::uint64_t clock_exchanges = 0;
  std::uint64_t clock_breaks = 0;  // its clock was set, or it was suspended
  stats::histogram clock_error;    // after each exchange, ns
  std::int64_t late_ns = 0;        // by how much an order came too late; the most
  bool lost = false;
  bool relayed = false;  // its clients reached the servers through the coordinator
};

// The harness's performance with the memory lock instead of a server.
struct floor_measurement {
  double cycles_per_s = 0;
  std::int64_t response_p50_ns = 0;
  std::int64_t response_p99_ns = 0;
};

struct stability {
  bool known = false;  // enough intervals to tell
  bool drifts = false;
  // p50 of all attempts in the first and the last fifth of the window.
  stats::quantile_ns first;
  stats::quantile_ns last;
};

// Of p50 over all attempts; intervals without attempts or with a refused p50 have no say.
stability stability_of(const std::vector<timeline_point>& timeline);

// In seconds since the window began.
struct time_span {
  double from_s = 0;
  double until_s = 0;
};

// The errors and lost locks of one worker in one interval.
struct trouble {
  std::int64_t from_ns = 0;
  std::int64_t until_ns = 0;
  std::size_t worker = 0;
  tally counts;
  error_counts errors;
};

// A change of the cluster that the job's faults did not cause.
struct cluster_event {
  std::string kind;  // "failover", "split_target" or "read_only"
  // It happened between these times, in seconds since the window began.
  double from_s = 0;
  double until_s = 0;
  message what;
};

struct cluster_report {
  bool inspected = false;  // false: the target has no servers, or only temporary ones
  std::string unproven;    // why a split target could not be ruled out; empty if it could
  std::vector<cluster_event> events;
  std::optional<message> cause;  // of the violations, if the cluster may explain them
};

enum class probe_state : std::uint8_t { inconclusive, off, passed, granted_twice, never_freed };

// The name in run.json.
constexpr std::string_view name_of(probe_state s) {
  constexpr std::array names{"inconclusive", "off", "passed", "granted_twice", "never_freed"};
  return names.at(static_cast<std::size_t>(s));
}

// A call that takes this long without any other load is slow.
inline constexpr duration slow_call = std::chrono::milliseconds{5};

// What the lock probe found before the load.
struct probe_finding {
  probe_state state = probe_state::inconclusive;
  std::string text{};  // a clause about what was observed
  // The fastest calls on a free key, without other load.
  std::optional<duration> lone_acquire{};
  std::optional<duration> lone_release{};

  bool has_failed() const {
    return state == probe_state::granted_twice || state == probe_state::never_freed;
  }
};

// In order of severity.
enum class progress_state : std::uint8_t {
  ok,
  unconfirmed,  // a key may be blocked, and the probe could not decide
  expected,     // a key is blocked, which is the lock's documented behavior
  stuck,
};

constexpr std::string_view name_of(progress_state s) {
  constexpr std::array names{"ok", "unconfirmed", "expected", "stuck"};
  return names.at(static_cast<std::size_t>(s));
}

struct key_progress {
  std::uint32_t key = 0;
  progress_state state = progress_state::ok;
  std::int64_t blocked_ns = 0;
  std::int64_t allowed_ns = 0;  // explained by a lease, a session or a sweeper
  message summary{};
};

enum class unserved_kind : std::uint8_t { leak, blocked_key, starvation, outage };

struct unserved_finding {
  unserved_kind what = unserved_kind::outage;
  std::optional<std::uint32_t> key;
  std::optional<std::uint32_t> client;
  std::int64_t from_ns = 0;
  std::int64_t until_ns = 0;
  message summary{};
  std::string server{};  // that its clients were connected to; may be empty
};

// Whether the lock served its clients during a run, and could still be acquired at the end.
struct progress_verdict {
  std::uint64_t suspects = 0;  // keys
  std::uint64_t probed = 0;
  std::vector<key_progress> keys;  // a limited number of findings, the most severe first
  std::vector<check::unserved_interval> probes;  // what the final probe saw of each key

  std::vector<unserved_finding> unserved;  // a limited number, with leaks first
  std::int64_t longest_outage_ns = 0;      // in the window, and not excused
  std::int64_t stopped_ns = 0;             // the length of an outage at the end of the window
  std::int64_t expiry_ns = 0;              // how long an abandoned key may stay locked

  bool leaks() const { return !unserved.empty() && unserved[0].what == unserved_kind::leak; }
  progress_state state() const { return keys.empty() ? progress_state::ok : keys.front().state; }
  bool stuck() const { return state() == progress_state::stuck; }
};

// The rows of a job that writes.
struct resource_report {
  std::string target;  // redacted
  description server;
  row_place place = row_place::second_target;
  bool is_control = false;
  std::optional<stock_totals> counted;  // by the database after the load; unset if it was not asked
};

struct result {
  // The subject of the run.
  std::string run_id;
  config::job job;
  std::string scenario;  // the job's short name: the stem of its file
  std::string lock;
  std::string implementation;  // the source of the lock's algorithm, in brief
  std::string workload;
  std::string target;  // redacted
  std::string topology;
  std::string topology_kind{};  // if `topology` is a URL
  std::string reimplements{};   // "Redisson", for a built-in copy of that library's lock
  bool has_server = true;       // false: the target is only an external client's command
  features lock_has;
  bool has_quorum = false;  // as in lock_kind
  safety promises = safety::none;
  std::uint32_t holders = 1;  // how many clients may hold a key at once; 0: any number
  std::vector<std::string> arguments;
  std::vector<std::string> limits;  // "--require p99<20ms"; the program judges them afterwards
  std::optional<trace::summary> trace;
  std::optional<client_code> client;  // of an external client
  bool paced = false;                 // a pacer chose the rates
  // An acquire and a release without other load, if that was measured before the run.
  duration idle_latency{};

  std::optional<probe_finding> probe;  // unset if the run never came to the lock probe

  // How it ended.
  ending how = ending::failed;
  std::string why;        // a sentence, unless complete
  std::string leftovers;  // "; WARNING" for each failed clean-up after an early end
  std::int64_t started_wall_ns = 0;
  std::int64_t window_start_ns = 0;  // monotonic, like the stamps of `found`
  std::int64_t window_ns = 0;
  double warmup_s = 0;

  // The measurements.
  interval totals;  // counted attempts
  findings found;
  std::vector<timeline_point> timeline;
  std::vector<stage_result> stages;
  std::vector<mark> marks;                 // in the order of time
  std::vector<fault_finding> faults;       // the effect of each fault on the lock
  std::optional<time_span> errors_during;  // from the first interval with errors to the last
  std::vector<trouble> troubles;           // only if the job has faults
  cluster_report cluster;
  resource_report rows;
  stats::interval_bootstrap bootstrap;
  std::optional<floor_measurement> floor;
  stats::histogram hiccup;      // hiccups::by_beat
  stats::histogram late_wakes;  // hiccups::by_wake

  // The cost, over the whole life of the load (warm-up to drain).
  std::uint64_t grants_in_all = 0;
  traffic sent;
  server_counters server;                     // deltas
  double server_counted_s = 0;                // the time that the deltas cover
  server_report server_did;                   // in that time
  std::optional<run::server_cpu> server_cpu;  // unset without a server
  std::vector<resource_use> resources;
  std::optional<bool> server_replied;  // after the load; unset if lockmark cannot ask it
  error_counts logged_errors;          // by an external client, during the load
  description server_is;
  std::vector<load_host> hosts;        // where the load came from; empty: from this machine
  std::vector<std::string> preflight;  // possible problems of the run, found before it
  host_facts host;
  double harness_cpu = 0;     // cores used, in the window
  double busiest_worker = 0;  // share of a core
  std::uint32_t workers = 1;
  double absent_share = 0;  // of the load due from participants, lost by deaths in the window

  // How the run fell short of what the job requested. Any entry makes it INVALID.
  std::vector<message> shortfalls;
  self_measurement self;
  validity verdict;
  progress_verdict progress;
  time_account account;
  std::optional<run::bottleneck> bottleneck;
  stability steady;

  // Keeps the first reason: later ones may be its consequences.
  void end_as(ending other, const std::string& reason) {
    if (how != ending::complete) return;
    how = other;
    why = reason;
  }
  std::string full_why() const { return why + leftovers; }

  double window_s() const { return static_cast<double>(window_ns) / 1e9; }
  std::int64_t window_end_ns() const { return window_start_ns + window_ns; }
  double tps() const { return window_ns > 0 ? static_cast<double>(found.grants) / window_s() : 0; }
  const std::string& cluster_label() const {
    return topology_kind.empty() ? topology : topology_kind;
  }
  std::uint64_t attempts() const { return totals.counts.attempts(); }
  double success_rate() const {
    const auto all = static_cast<double>(totals.counts.due());
    return all > 0 ? static_cast<double>(totals.counts[counter::granted]) / all : 0;
  }
  double sum_ns(series s) const { return static_cast<double>(totals[s].sum_ns()); }
  double median_ns(series s) const { return static_cast<double>(totals[s].value_at_quantile(0.5)); }
  stats::attempts responses() const { return totals.all_attempts(series::response); }
  // Of the lock's sessions, spelled as in a job. Empty if it is unknown.
  std::string isolation() const {
    const auto fact =
        std::ranges::find(server_is, session_fact::isolation, &description::value_type::first);
    if (fact != server_is.end()) return fact->second;
    const auto chosen = job.options.find("isolation");
    return chosen == job.options.end() ? "" : chosen->second;
  }
  // Whether the lock has answered at all.
  bool answered() const { return grants_in_all > 0 || totals.counts.answered() > 0; }
  // Why the verdict could not have been another one; none: a violation was found, or there were
  // chances to find one. Only a lock that was tested can be said to have held.
  std::optional<message> untested() const;
  // Says of clients that they starved: which got nothing, and how few took most. No verdict.
  std::vector<message> starvation() const;
  // Times that the lock was proved not to be one.
  std::uint64_t violations() const {
    // A grant to a second holder usually shows more than once: as an overlap, by its token, and in
    // the guarded resource.
    const std::uint64_t guarded = found.guard ? found.guard->proofs() : 0;
    return std::max({found.certain_violations, found.stale_tokens, guarded}) + found.lost_updates +
           totals.counts[counter::broken_promises];
  }
};

}  // namespace lockmark::run
