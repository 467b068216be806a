// A run.json of any released format, as a struct in today's format.
//
// results/schema/run.schema.json describes each field. Only the fields that code reads are here. An
// unknown text is empty, and an unknown number is 0 unless its type is optional.
#pragma once

#include "harness/analysis/stored/decode.hpp"
#include "harness/base/client_code.hpp"

namespace lockmark::stored {

using std::optional;
using std::string;
using std::uint64_t;
using std::vector;
using time = optional<time_value>;
using number = optional<double>;

struct run_section {
  string id, scenario, lock, implementation, workload, topology, target, loop, started_utc;
  string topology_kind, reimplements, status, why, short_why, connections = "auto";
  vector<string> arguments;
  uint64_t instances = 0, clients_per_instance = 0, keys = 0;
  std::int64_t wait_ns = 0, rtt_ns = 0, rtt_jitter_ns = 0;
  double window_s = 0, warmup_s = 0;
  bool complete = false;
  LOCKMARK_FIELDS(id, scenario, lock, implementation, workload, topology, target, loop, started_utc,
                  topology_kind, reimplements, status, why, short_why, connections, arguments,
                  instances, clients_per_instance, keys, wait_ns, rtt_ns, rtt_jitter_ns, window_s,
                  warmup_s, complete)

  uint64_t clients() const { return instances * clients_per_instance; }
  bool is_closed_loop() const { return loop == "closed"; }
};

// A finding about a key, the cluster or the bottleneck.
struct finding {
  string kind, text;
  lockmark::message message;
  LOCKMARK_FIELDS(kind, text, message)
};

struct counted_text {
  string text;
  uint64_t count = 0;
  LOCKMARK_FIELDS(text, count)
};

struct progress_section {
  string state;
  uint64_t suspect_keys = 0, stopped_ns = 0;
  vector<finding> keys, unserved;
  LOCKMARK_FIELDS(state, suspect_keys, stopped_ns, keys, unserved)
};

struct unexcused_section {
  uint64_t errors = 0, release_not_owner = 0, renewals_lost = 0;
  string top_error;
  number success_rate;
  LOCKMARK_FIELDS(errors, release_not_owner, renewals_lost, top_error, success_rate)
};

struct probe_section {
  string state, text;
  LOCKMARK_FIELDS(state, text)
};

struct errors_section {
  optional<uint64_t> total;
  uint64_t failed_operations = 0, operations = 0;
  bool unexpected = false, many = false;
  number from_s;
  vector<counted_text> texts, logged;
  lockmark::message message;
  LOCKMARK_FIELDS(total, failed_operations, operations, unexpected, many, from_s, texts, logged,
                  message)
};

struct quantile {
  double q = 0;
  std::int64_t n = 0;
  bool supported = false, refused = false;
  time value_ns, low_ns, high_ns;
  LOCKMARK_FIELDS(q, n, supported, refused, value_ns, low_ns, high_ns)
};

struct noise_section {
  string source;
  bool marks_tps = false, changes_answer = false;
  number marks_from_quantile;
  double tps_gain = 0, failed_share = 0, time_factor = 0, stalls_ns = 0, backlog_ns = 0;
  vector<quantile> best_latencies;
  LOCKMARK_FIELDS(source, marks_tps, changes_answer, marks_from_quantile, tps_gain, failed_share,
                  time_factor, stalls_ns, backlog_ns, best_latencies)
};

struct bottleneck_section {
  string kind, text;
  lockmark::message message;
  finding second, tail;
  double key_wait_share = 0, pool_wait_share = 0, server_cpu_share = 0, server_fsync_share = 0;
  LOCKMARK_FIELDS(kind, text, message, second, tail, key_wait_share, pool_wait_share,
                  server_cpu_share, server_fsync_share)
};

struct verdict_section {
  optional<bool> held, valid;
  optional<uint64_t> violations;
  bool stuck = false, incomplete = false, only_noise = false, saturated = false;
  string bound, safety_class;
  vector<string> reasons;
  vector<message> messages;
  optional<message> untested, cause, even_arrivals, starved_role;
  progress_section progress;
  probe_section probe;
  errors_section errors;
  bottleneck_section bottleneck;
  optional<unexcused_section> unexcused;
  optional<noise_section> noise;
  struct exposure_section {
    string of;
    uint64_t chances = 0;
    double violation_share_below_95 = 0;
    LOCKMARK_FIELDS(of, chances, violation_share_below_95)
  } exposure;
  struct checked_section {
    optional<lockmark::message> message;  // set if some keys were not checked
    LOCKMARK_FIELDS(message)
  } checked;
  struct drift_section {
    bool drifts = false;
    time first_p50_ns, last_p50_ns;
    LOCKMARK_FIELDS(drifts, first_p50_ns, last_p50_ns)
  } drifting;
  LOCKMARK_FIELDS(held, valid, violations, stuck, incomplete, only_noise, saturated, bound,
                  safety_class, reasons, messages, untested, cause, even_arrivals, starved_role,
                  progress, probe, errors, bottleneck, unexcused, noise, exposure, checked,
                  drifting)
};

// Reports list the counts in this order.
struct counts_section {
  uint64_t attempts = 0, granted = 0, refused_busy = 0, refused_deadline = 0, refused_conflict = 0,
           unavailable = 0, doubt_deadline = 0, doubt_lost = 0, in_flight_at_end = 0, dropped = 0,
           tries = 0, release_not_owner = 0, release_doubt = 0, release_unavailable = 0,
           renewals = 0, renewals_lost = 0, renewals_late = 0, broken_promises = 0,
           holds_stopped = 0;
  LOCKMARK_FIELDS(attempts, granted, refused_busy, refused_deadline, refused_conflict, unavailable,
                  doubt_deadline, doubt_lost, in_flight_at_end, dropped, tries, release_not_owner,
                  release_doubt, release_unavailable, renewals, renewals_lost, renewals_late,
                  broken_promises, holds_stopped)
};

struct distribution {
  uint64_t count = 0;
  number mean_ns, p50_ns, p99_ns, p999_ns, max_ns;
  LOCKMARK_FIELDS(count, mean_ns, p50_ns, p99_ns, p999_ns, max_ns)
};

// Latencies over all attempts.
struct latencies {
  uint64_t not_granted = 0;
  time mean_ns, max_ns;
  vector<quantile> quantiles;
  distribution of_grants;
  LOCKMARK_FIELDS(not_granted, mean_ns, max_ns, quantiles, of_grants)
};

// A fault, or another event on the timeline.
struct mark {
  string kind, text;
  double at_s = 0, for_s = 0;
  LOCKMARK_FIELDS(kind, text, at_s, for_s)
};

struct fault {
  string kind, text;
  double at_s = 0, for_s = 0;
  number recovery_ns, blocked_ns;
  uint64_t keys_never = 0, violations = 0, violations_among_others = 0;
  bool harmless = false;
  optional<bool> agrees;
  struct prediction {
    optional<std::int64_t> least_ns, most_ns;
    string why;
    LOCKMARK_FIELDS(least_ns, most_ns, why)
  } predicted;
  LOCKMARK_FIELDS(kind, text, at_s, for_s, recovery_ns, blocked_ns, keys_never, violations,
                  violations_among_others, harmless, agrees, predicted)
};

struct cluster_section {
  string unproven;
  vector<finding> events;
  LOCKMARK_FIELDS(unproven, events)
};

struct stage {
  double at_s = 0, length_s = 0, from_per_s = 0, to_per_s = 0;
  optional<uint64_t> from_clients, to_clients;
  uint64_t dropped = 0;
  number success_rate, tps, recovery_ns;
  time response_p50_ns, response_p99_ns, granted_p50_ns;
  bool response_p50_refused = false, response_p99_refused = false, follows_spike = false;
  LOCKMARK_FIELDS(at_s, length_s, from_per_s, to_per_s, from_clients, to_clients, dropped,
                  success_rate, tps, recovery_ns, response_p50_ns, response_p99_ns, granted_p50_ns,
                  response_p50_refused, response_p99_refused, follows_spike)
};

struct hot_key {
  string name;
  uint64_t requests = 0;
  number share;
  LOCKMARK_FIELDS(name, requests, share)
};

struct trace_section {
  vector<hot_key> hottest_keys;
  LOCKMARK_FIELDS(hottest_keys)
};

struct operation {
  string name;
  std::int64_t wait_ns = 0;
  counts_section counts;
  number success_rate, tps;
  uint64_t samples = 0;
  latencies response;
  LOCKMARK_FIELDS(name, wait_ns, counts, success_rate, tps, samples, response)
};

struct burst_section {
  uint64_t requests = 0;
  number per_s;
  time length_ns;
  LOCKMARK_FIELDS(requests, per_s, length_ns)
};

struct standby_section {
  time takeover_ns;
  string text;
  LOCKMARK_FIELDS(takeover_ns, text)
};

struct deadlocks_section {
  uint64_t cycles = 0, aborted_attempts = 0;
  string text;
  LOCKMARK_FIELDS(cycles, aborted_attempts, text)
};

struct writes_section {
  string mode, target;  // empty unless the job writes
  bool has_lock = true, control = false, fell_behind = false;
  struct endings {
    optional<uint64_t> committed, sold_out, rejected, timed_out, stopped, failed, in_doubt;
    LOCKMARK_FIELDS(committed, sold_out, rejected, timed_out, stopped, failed, in_doubt)
  } counts;
  double selling_s = 0;
  number retries_per_attempt;
  time write_p50_ns, pool_wait_mean_ns;
  latencies operation;
  uint64_t acknowledged_updates = 0, stored_updates = 0, overwritten_in_doubt = 0;
  optional<uint64_t> lost_updates, oversold;
  optional<lockmark::message> message, protection;
  optional<vector<string>> causes;
  vector<counted_text> conflicts;
  named<string> server;
  LOCKMARK_FIELDS(mode, target, has_lock, control, fell_behind, counts, selling_s,
                  retries_per_attempt, write_p50_ns, pool_wait_mean_ns, operation,
                  acknowledged_updates, stored_updates, overwritten_in_doubt, lost_updates,
                  oversold, message, protection, causes, conflicts, server)
};

struct wait_shares {
  double queued = 0, held = 0, releasing = 0, free = 0;
  LOCKMARK_FIELDS(queued, held, releasing, free)
};

struct waited_key {
  string name;
  uint64_t attempts = 0;
  time_value wait_ns, blocked_ns;
  LOCKMARK_FIELDS(name, attempts, wait_ns, blocked_ns)
};

// The holds of one key, in columns.
struct hold_columns {
  vector<uint64_t> client;
  vector<number> granted_ns, release_sent_ns, release_ended_ns;
  string which;
  uint64_t key = 0;
  struct overlap {
    double from_ns = 0, to_ns = 0;
    LOCKMARK_FIELDS(from_ns, to_ns)
  };
  vector<overlap> overlaps;
  LOCKMARK_FIELDS(client, granted_ns, release_sent_ns, release_ended_ns, which, key, overlaps)
};

struct waiting_attempt {
  string key;
  uint64_t client = 0, other_grants = 0;
  double due_ns = 0, began_ns = 0, ended_ns = 0;
  bool granted = false;
  hold_columns holders;
  LOCKMARK_FIELDS(key, client, other_grants, due_ns, began_ns, ended_ns, granted, holders)
};

struct request {
  string call, server, text;
  double at_ns = 0;
  time duration_ns;
  bool notification = false;
  LOCKMARK_FIELDS(call, server, text, at_ns, duration_ns, notification)
};

struct waits_section {
  optional<wait_shares> all;
  wait_shares slowest;
  struct period {
    double from_s = 0, until_s = 0, share = 0;
    LOCKMARK_FIELDS(from_s, until_s, share)
  };
  optional<period> when;
  time mean_ns, slowest_mean_ns;
  vector<waited_key> keys;
  optional<waiting_attempt> slow_attempt;
  struct hang_section {
    bool server_replies = false, of_client = true;
    string text;
    LOCKMARK_FIELDS(server_replies, of_client, text)
  } hang;
  struct requests_section {
    string text;
    vector<request> lone, handoff;
    LOCKMARK_FIELDS(text, lone, handoff)
  } requests;
  LOCKMARK_FIELDS(all, slowest, when, mean_ns, slowest_mean_ns, keys, slow_attempt, hang, requests)
};

// A metric with and without a change. `low` and `high` are the 95 % interval of `after`, given
// `before`. Values that could not be measured are unset.
struct effect {
  number before, after, low, high;
  bool before_is_bound = false, after_is_bound = false;  // attempts timed out at this percentile
  LOCKMARK_FIELDS(before, after, low, high, before_is_bound, after_is_bound)
};

struct tried_change {
  string id, name;
  vector<string> settings;  // as for --set
  string outcome;           // helps, hurts, no_effect, unclear or failed
  string why;               // it failed
  uint64_t rounds = 0;
  effect tps, success_rate, p99_ns;
  LOCKMARK_FIELDS(id, name, settings, outcome, why, rounds, tps, success_rate, p99_ns)
};

struct what_if_section {
  vector<tried_change> changes;
  optional<string> best;  // the id of the change that helps most
  string text, method;
  LOCKMARK_FIELDS(changes, best, text, method)
};

struct fairness_section {
  number jain_windowed, owner_change_share, longest_wait_ns;
  optional<uint64_t> grants_per_client_min, clients_without_grant;
  uint64_t grants_per_client_max = 0;
  vector<uint64_t> grants_per_client;
  struct client_success {
    uint64_t attempts = 0, granted = 0;
    number rate;
    LOCKMARK_FIELDS(attempts, granted, rate)
  } worst_success;
  latencies worst_response;
  vector<message> starvation;
  LOCKMARK_FIELDS(jain_windowed, owner_change_share, longest_wait_ns, grants_per_client_min,
                  clients_without_grant, grants_per_client_max, grants_per_client, worst_success,
                  worst_response, starvation)
};

struct cost_section {
  number grants, client_commands_per_grant, round_trips_per_grant, bytes_out_per_grant,
      bytes_in_per_grant, wakeups_per_grant, server_commands_per_grant;
  named<uint64_t> server;
  LOCKMARK_FIELDS(grants, client_commands_per_grant, round_trips_per_grant, bytes_out_per_grant,
                  bytes_in_per_grant, wakeups_per_grant, server_commands_per_grant, server)
};

struct server_cpu_section {
  optional<message> unknown;  // why the run has no server_cpu_ns_per_cycle
  string source, connections, busiest_node;
  uint64_t nodes = 0;
  number busiest_node_ns_per_cycle;
  double cycles_per_s = 0, cores = 0, idle_cores = 0, main_thread_share = 0, core_wait_share = 0;
  LOCKMARK_FIELDS(unknown, source, connections, busiest_node, nodes, busiest_node_ns_per_cycle,
                  cycles_per_s, cores, idle_cores, main_thread_share, core_wait_share)
};

struct node_section {
  string address;
  uint64_t requests = 0, errors = 0;
  number p50_ns, p99_ns, max_ns;
  LOCKMARK_FIELDS(address, requests, errors, p50_ns, p99_ns, max_ns)
};

struct resource_use {
  double peak = 0, end = 0, growth = 0;
  LOCKMARK_FIELDS(peak, end, growth)
};

struct violation {
  struct hold {
    uint64_t client = 0;
    string who;
    double granted_ns = 0, release_sent_ns = 0;
    optional<uint64_t> token;
    bool open_at_end = false;
    LOCKMARK_FIELDS(client, who, granted_ns, release_sent_ns, token, open_at_end)
  } first, second;
  uint64_t key = 0;
  std::int64_t overlap_ns = 0;
  bool certain = false;
  LOCKMARK_FIELDS(first, second, key, overlap_ns, certain)

  void count_from(double origin_ns) {
    for (hold* h : {&first, &second}) {
      h->granted_ns -= origin_ns;
      h->release_sent_ns -= origin_ns;
    }
  }
};

struct safety_section {
  optional<uint64_t> holders_allowed;
  uint64_t certain_violations = 0, possible_violations = 0, stale_tokens = 0, lost_updates = 0,
           broken_promises = 0;
  struct guard_section {
    uint64_t lost_updates = 0;
    optional<uint64_t> stale_accesses, misjudged_without_order;
    bool fenced = false;
    LOCKMARK_FIELDS(lost_updates, stale_accesses, misjudged_without_order, fenced)
  } guard;
  vector<violation> examples;
  vector<hold_columns> holds;
  LOCKMARK_FIELDS(holders_allowed, certain_violations, possible_violations, stale_tokens,
                  lost_updates, broken_promises, guard, examples, holds)
};

struct harness_section {
  double cpu_cores_used = 0, busiest_worker_share = 0, proxies_share = 0, steal_share = 0,
         run_queue_cores = 0;
  number offered_per_s;
  struct floor_section {
    number cycles_per_s;
    time response_p50_ns, response_p99_ns;
    LOCKMARK_FIELDS(cycles_per_s, response_p50_ns, response_p99_ns)
  } floor;
  LOCKMARK_FIELDS(cpu_cores_used, busiest_worker_share, proxies_share, steal_share, run_queue_cores,
                  offered_per_s, floor)
};

struct provenance_section {
  string lockmark_version, git_revision, job;
  struct host_section {
    string name, kernel, cpu_model;
    uint64_t cores = 0;
    LOCKMARK_FIELDS(name, kernel, cpu_model, cores)
  } host;
  named<string> server, lock_options;
  LOCKMARK_FIELDS(lockmark_version, git_revision, job, host, server, lock_options)
};

struct obligation {
  string kind, subject, state, text, cause;
  uint64_t observations = 0;
  LOCKMARK_FIELDS(kind, subject, state, text, cause, observations)
};

// Every saved result has this section.
struct conclusion_section {
  vector<obligation> obligations;
  LOCKMARK_FIELDS(obligations)
};

// What a run of an earlier format did not record, or recorded differently. All of it is unset for a
// run of today's format.
struct format_limits {
  bool lacks_faults = false;
  bool lacks_deadlocks = false;
  bool success_omits_dropped = false;
  bool latency_includes_hold = false;
  // Without unserved intervals, the longest gap and these facts stand in for them.
  bool lacks_intervals = false;
  bool was_outage = false;
  bool lacked_connections = false;
  optional<message> lease_gaps;
};

struct run_record {
  run_section run;
  verdict_section verdict;
  counts_section counts;
  number success_rate, tps;
  uint64_t samples = 0;
  struct late_grants_section {
    optional<uint64_t> count;
    time max_overrun_ns;
    bool timeout_ignored = false;
    LOCKMARK_FIELDS(count, max_overrun_ns, timeout_ignored)
  } late_grants;
  struct gap_section {
    number length_ns;
    double began_ns = 0;
    LOCKMARK_FIELDS(length_ns, began_ns)
  } longest_gap;
  vector<mark> marks;
  vector<fault> faults;
  vector<stage> stages;
  vector<operation> operations, roles;
  optional<what_if_section> what_if;
  optional<cluster_section> cluster;
  optional<trace_section> trace;
  optional<burst_section> burst;
  optional<standby_section> standby;
  optional<deadlocks_section> deadlocks;
  writes_section writes;
  struct quantiles_section {
    latencies response, service;
    LOCKMARK_FIELDS(response, service)
  } quantiles;
  struct durations_section {
    distribution hold, release, queue_lag, pipe, pool_wait, hiccup;
    LOCKMARK_FIELDS(hold, release, queue_lag, pipe, pool_wait, hiccup)
  } durations;
  waits_section waits;
  struct handoff_section {
    distribution transfer;
    number held_share, idle_while_wanted_share;
    LOCKMARK_FIELDS(transfer, held_share, idle_while_wanted_share)
  } handoff;
  fairness_section fairness;
  cost_section cost_per_acquire;
  number server_cpu_ns_per_cycle;
  server_cpu_section server_cpu;
  vector<node_section> nodes;
  named<resource_use> resources;
  struct server_section {
    number items_per_grant;
    vector<string> costs;
    LOCKMARK_FIELDS(items_per_grant, costs)
  } server;
  safety_section safety;
  harness_section harness;
  struct load_host {
    bool relayed = false;
    LOCKMARK_FIELDS(relayed)
  };
  vector<load_host> hosts;
  optional<client_code> client;
  provenance_section provenance;
  struct limits_section {
    string verdict, text;  // empty without limits
    LOCKMARK_FIELDS(verdict, text)
  } limits;
  conclusion_section conclusion;
  LOCKMARK_FIELDS(run, verdict, counts, success_rate, tps, samples, late_grants, longest_gap, marks,
                  faults, stages, operations, roles, what_if, cluster, trace, burst, standby,
                  deadlocks, writes, quantiles, durations, waits, handoff, fairness,
                  cost_per_acquire, server_cpu_ns_per_cycle, server_cpu, resources, server, safety,
                  harness, hosts, client, provenance, limits, conclusion, nodes)

  format_limits earlier;

  bool has_writes() const { return !writes.mode.empty(); }
  uint64_t violations() const { return verdict.violations.value_or(0); }
};

// Reads and upgrades the content of a run.json. Throws json::type_error.
run_record load_run(const json& content);

// The value of a server fact or a lock option. Empty if there is none.
string value_named(const named<string>& all, std::string_view name);

}  // namespace lockmark::stored
