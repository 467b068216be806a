// The record of a run. run.json is written from it, and a run.json of any released format is read
// into it. Its JSON schema is generated from it too: tools/schema/run_fields.yaml describes each
// field.
//
// An unknown text is empty, and an unknown number is 0 unless its type is optional.
#pragma once

#include "harness/analysis/stored/decode.hpp"
#include "harness/base/client_code.hpp"

namespace lockmark::stored {

using std::int64_t;
using std::optional;
using std::string;
using std::uint64_t;
using std::vector;
using time = optional<time_value>;
using number = optional<double>;

struct run_section {
  string id, scenario, lock, implementation, features, workload, topology, topology_kind;
  string reimplements, target;
  vector<string> arguments;
  uint64_t seed = 0;
  string loop;
  uint64_t instances = 0, clients_per_instance = 0, keys = 0;
  string connections = "auto";
  int64_t wait_ns = 0, lease_ns = 0, rtt_ns = 0, rtt_jitter_ns = 0;
  string started_utc;
  double window_s = 0, warmup_s = 0;
  string status;
  bool complete = false;
  string why, short_why;
  LOCKMARK_FIELDS(id, or_null(scenario), lock, or_null(implementation), features, workload,
                  topology, topology_kind, or_null(reimplements), target, arguments, seed, loop,
                  instances, clients_per_instance, keys, connections, wait_ns, lease_ns, rtt_ns,
                  rtt_jitter_ns, or_null(started_utc), null_if(status == "running", window_s),
                  warmup_s, status, complete, or_null(why), or_null(short_why))

  uint64_t clients() const { return instances * clients_per_instance; }
  bool is_closed_loop() const { return loop == "closed"; }
};

struct counted_text {
  string text;
  uint64_t count = 0;
  LOCKMARK_FIELDS(text, count)
};

struct blocked_key {
  uint64_t key = 0;
  string state;
  int64_t blocked_ns = 0, allowed_ns = 0;
  string text;
  lockmark::message message;
  LOCKMARK_FIELDS(key, state, blocked_ns, allowed_ns, text, message)
};

struct unserved_period {
  string kind;
  optional<uint64_t> key, client;
  string server;
  double from_s = 0, until_s = 0;
  string text;
  lockmark::message message;
  LOCKMARK_FIELDS(kind, key, client, or_null(server), from_s, until_s, text, message)
};

struct progress_section {
  string state;
  uint64_t suspect_keys = 0, probed_keys = 0;
  vector<blocked_key> keys;
  vector<unserved_period> unserved;
  uint64_t stopped_ns = 0;
  LOCKMARK_FIELDS(state, suspect_keys, probed_keys, keys, unserved, stopped_ns)
};

struct unexcused_section {
  uint64_t errors = 0;
  string top_error;
  uint64_t release_not_owner = 0, renewals_lost = 0;
  number success_rate;
  LOCKMARK_FIELDS(errors, or_null(top_error), release_not_owner, renewals_lost, success_rate)
};

struct probe_section {
  string state, text;
  LOCKMARK_FIELDS(state, text)
};

struct errors_section {
  optional<uint64_t> total;
  uint64_t failed_operations = 0, operations = 0;
  bool unexpected = false, many = false;
  number from_s, until_s;
  vector<counted_text> texts, logged;
  lockmark::message message;
  LOCKMARK_FIELDS(never_null(total), failed_operations, operations, unexpected, many, from_s,
                  until_s, texts, logged, or_null(message))
};

struct quantile {
  double q = 0;
  int64_t n = 0;
  bool supported = false, refused = false;
  time value_ns{}, low_ns{}, high_ns{};
  LOCKMARK_FIELDS(q, n, supported, refused, value_ns, low_ns, high_ns)
};

struct noise_section {
  string source;
  bool marks_tps = false;
  number marks_from_quantile;
  bool changes_answer = false;
  double tps_gain = 0, failed_share = 0;
  vector<quantile> best_latencies;
  double time_factor = 0, stalls_ns = 0, backlog_ns = 0;
  LOCKMARK_FIELDS(or_null(source), marks_tps, marks_from_quantile, changes_answer, tps_gain,
                  failed_share, only_fields("q value_ns", best_latencies), time_factor,
                  as_whole(stalls_ns), as_whole(backlog_ns))
};

struct bottleneck_section {
  struct other_cause {
    string kind, text;
    lockmark::message message;
    LOCKMARK_FIELDS(kind, text, message)
  };
  struct account_entry {
    string kind;
    double share = 0;
    string text;
    LOCKMARK_FIELDS(kind, share, text)
  };
  string kind, text;
  lockmark::message message;
  other_cause second, tail;
  vector<account_entry> account;
  number key_wait_share, pool_wait_share, server_cpu_share, server_fsync_share;
  LOCKMARK_FIELDS(kind, text, message, or_null(second), or_null(tail), account, key_wait_share,
                  pool_wait_share, server_cpu_share, server_fsync_share)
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
    optional<uint64_t> owner_changes;
    double violation_share_below_95 = 0;
    LOCKMARK_FIELDS(of, chances, owner_changes, or_null(violation_share_below_95))
  } exposure;
  struct checked_section {
    bool all = false;
    uint64_t keys = 0;
    double key_share = 0, grant_share = 0;
    number sampled_from_s, stopped_at_s;
    optional<lockmark::message> message;  // set if some keys were not checked
    LOCKMARK_FIELDS(all, keys, key_share, grant_share, sampled_from_s, stopped_at_s, message)
  } checked;
  struct drift_section {
    bool known = false, drifts = false;
    number change_per_minute;
    time first_p50_ns, last_p50_ns;
    LOCKMARK_FIELDS(known, null_if(!known, drifts), change_per_minute, first_p50_ns, last_p50_ns)
  } drifting;
  LOCKMARK_FIELDS(held, untested, violations, cause, starved_role,
                  null_if(progress.state.empty(), stuck), or_null(progress), unexcused,
                  or_null(probe), errors, valid, incomplete, only_noise, or_null(bound),
                  never_null(noise), saturated, or_null(bottleneck), reasons, messages,
                  safety_class, exposure, or_null(checked), even_arrivals, drifting)
};

// The attempts, and then each run::counter in its order.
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
  number mean_ns, p50_ns, p90_ns, p99_ns, p999_ns, max_ns;
  LOCKMARK_FIELDS(count, mean_ns, as_whole(p50_ns), as_whole(p90_ns), as_whole(p99_ns),
                  as_whole(p999_ns), as_whole(max_ns))
};

// Latencies over all attempts.
struct latencies {
  int64_t n = 0, granted = 0;
  uint64_t not_granted = 0;
  time mean_ns, max_ns;
  vector<quantile> quantiles;
  distribution of_grants, of_failures;
  LOCKMARK_FIELDS(n, granted, not_granted, mean_ns, max_ns, quantiles, of_grants, of_failures)
};

// A fault, or another event on the timeline.
struct mark {
  string kind, text;
  double at_s = 0, for_s = 0;
  LOCKMARK_FIELDS(at_s, for_s, kind, text)
};

struct fault {
  string kind, text;
  double at_s = 0, for_s = 0;
  number recovery_ns;
  uint64_t keys = 0, keys_never = 0, violations = 0, violations_among_others = 0;
  struct prediction {
    optional<int64_t> least_ns, most_ns;
    string why;
    LOCKMARK_FIELDS(never_null(least_ns), most_ns, why)
  } predicted;
  optional<bool> agrees;
  number blocked_ns;
  bool harmless = false;
  LOCKMARK_FIELDS(kind, text, at_s, for_s, as_whole(recovery_ns), keys, keys_never, violations,
                  violations_among_others, or_null(predicted), agrees,
                  never_null(as_whole(blocked_ns)), harmless)
};

struct cluster_event {
  string kind;
  double from_s = 0, until_s = 0;
  string text;
  lockmark::message message;
  LOCKMARK_FIELDS(kind, from_s, until_s, text, message)
};

struct cluster_section {
  string unproven;
  vector<cluster_event> events;
  LOCKMARK_FIELDS(or_null(unproven), events)
};

struct stage {
  double at_s = 0, length_s = 0, from_per_s = 0, to_per_s = 0;
  int64_t attempts = 0;
  uint64_t dropped = 0;
  number success_rate, tps;
  time response_p50_ns, response_p99_ns;
  bool response_p50_refused = false, response_p99_refused = false;
  time granted_p50_ns;
  bool follows_spike = false;
  number recovery_ns;
  optional<uint64_t> from_clients, to_clients;
  LOCKMARK_FIELDS(at_s, length_s, from_per_s, to_per_s, attempts, dropped, success_rate, tps,
                  response_p50_ns, response_p99_ns, response_p50_refused, response_p99_refused,
                  as_whole(granted_p50_ns), follows_spike, as_whole(recovery_ns),
                  or_absent(from_clients), or_absent(to_clients))
};

struct hot_key {
  string name;
  uint64_t requests = 0;
  number share;
  LOCKMARK_FIELDS(name, requests, share)
};

struct trace_section {
  struct skipped_rows {
    string reason;
    uint64_t rows = 0, first_line = 0;
    LOCKMARK_FIELDS(reason, rows, first_line)
  };
  string file;
  uint64_t rows = 0;
  double span_s = 0;
  number speed;
  vector<hot_key> hottest_keys;
  uint64_t distinct_keys = 0;
  optional<int64_t> median_hold_ns;
  struct interpretation {
    string format, time, key;
    optional<string> hold;
    LOCKMARK_FIELDS(format, time, key, hold)
  } read_as;
  vector<skipped_rows> skipped;
  vector<string> warnings;
  LOCKMARK_FIELDS(file, rows, span_s, speed, hottest_keys, distinct_keys, median_hold_ns, read_as,
                  skipped, warnings)
};

struct operation {
  string name;
  double share = 0;
  uint64_t keys_per_attempt = 0;
  int64_t wait_ns = 0;
  counts_section counts;
  number success_rate, tps;
  uint64_t samples = 0;
  latencies response;
  static constexpr std::string_view own_counts =
      "attempts granted refused_busy refused_deadline refused_conflict unavailable doubt_deadline "
      "doubt_lost in_flight_at_end dropped";
  LOCKMARK_FIELDS(name, share, keys_per_attempt, wait_ns, only_fields(own_counts, counts),
                  success_rate, tps, samples, response)
};

struct burst_section {
  uint64_t requests = 0;
  number per_s;
  time length_ns;
  LOCKMARK_FIELDS(requests, per_s, as_whole(length_ns))
};

struct standby_section {
  time takeover_ns;
  bool holder_died = false;
  string text;
  LOCKMARK_FIELDS(takeover_ns, holder_died, text)
};

struct deadlocks_section {
  struct member {
    uint64_t client = 0;
    string holds, awaits;
    LOCKMARK_FIELDS(client, holds, awaits)
  };
  uint64_t cycles = 0, aborted_attempts = 0;
  vector<member> cycle;
  string text;
  LOCKMARK_FIELDS(cycles, aborted_attempts, cycle, text)

  string plain_text() const;  // without the separators in its numbers
};

struct writes_section {
  string mode, target;  // empty unless the job writes
  bool has_lock = true, control = false, fell_behind = false;
  uint64_t stock = 0;
  // Each run::write_ending in its order.
  struct endings {
    optional<uint64_t> committed, sold_out, rejected, timed_out, stopped, failed, in_doubt;
    LOCKMARK_FIELDS(never_null(committed), never_null(sold_out), never_null(rejected),
                    never_null(timed_out), never_null(stopped), never_null(failed),
                    never_null(in_doubt))
  } counts;
  double selling_s = 0;
  number retries_per_attempt;
  time write_p50_ns, pool_wait_mean_ns;
  latencies operation;
  uint64_t acknowledged_updates = 0, doubtful_updates = 0, stored_updates = 0;
  uint64_t overwritten_in_doubt = 0;
  optional<uint64_t> lost_updates, oversold;  // unset if the database could not be asked
  optional<lockmark::message> message, protection;
  optional<vector<string>> causes;
  vector<counted_text> conflicts;
  named<string> server;
  LOCKMARK_FIELDS(mode, target, has_lock, control, or_null(stock), counts, fell_behind, selling_s,
                  retries_per_attempt, as_whole(write_p50_ns), as_whole(pool_wait_mean_ns),
                  operation, acknowledged_updates, doubtful_updates,
                  null_if(!lost_updates, stored_updates), lost_updates,
                  null_if(!lost_updates, overwritten_in_doubt), oversold, message,
                  never_null(causes), protection, conflicts, server)
};

struct wait_shares {
  double queued = 0, held = 0, releasing = 0, free = 0;
  LOCKMARK_FIELDS(queued, held, releasing, free)
};

struct waited_key {
  string name;
  uint64_t attempts = 0;
  time_value wait_ns, blocked_ns;
  LOCKMARK_FIELDS(name, attempts, as_whole(wait_ns), as_whole(blocked_ns))
};

// The holds of a key while an attempt waited for it, in columns.
struct holder_columns {
  vector<uint64_t> client;
  vector<number> granted_ns, release_sent_ns, release_ended_ns;
  LOCKMARK_FIELDS(client, never_null(as_whole(granted_ns)), as_whole(release_sent_ns),
                  as_whole(release_ended_ns))
};

struct waiting_attempt {
  string key;
  uint64_t client = 0;
  double due_ns = 0, began_ns = 0, ended_ns = 0;
  bool granted = false;
  optional<wait_shares> parts;
  uint64_t other_grants = 0;
  holder_columns holders;
  LOCKMARK_FIELDS(key, client, as_whole(due_ns), as_whole(began_ns), as_whole(ended_ns), granted,
                  parts, other_grants, holders)
};

struct request {
  string call;
  double at_ns = 0;
  time duration_ns;
  bool notification = false;
  string server, text;
  LOCKMARK_FIELDS(call, as_whole(at_ns), as_whole(duration_ns), notification, server, text)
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
  number lone_acquire_ns, lone_release_ns;
  vector<waited_key> keys;
  optional<waiting_attempt> slow_attempt;
  struct hang_section {
    struct queue {
      string name;
      vector<uint64_t> holders, releasers, waiters;
      LOCKMARK_FIELDS(name, holders, releasers, waiters)
    };
    optional<bool> server_replies;
    bool of_client = true;
    string text;
    vector<queue> keys;
    LOCKMARK_FIELDS(server_replies, of_client, text, keys)
  } hang;
  struct requests_section {
    string text;
    vector<request> lone, handoff;
    LOCKMARK_FIELDS(text, lone, handoff)
  } requests;
  LOCKMARK_FIELDS(all, or_null(slowest), when, as_whole(mean_ns), as_whole(slowest_mean_ns),
                  as_whole(lone_acquire_ns), as_whole(lone_release_ns), keys, slow_attempt,
                  or_null(hang), or_null(requests))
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
  number jain_run, jain_windowed, owner_change_share, working_set_size, longest_wait_ns;
  uint64_t windows = 0;
  optional<int64_t> grants_to_reacquire_median, bypass_p99, bypass_max;
  optional<uint64_t> grants_per_client_min, clients_without_grant;
  uint64_t grants_per_client_max = 0;
  vector<uint64_t> grants_per_client;
  struct client_success {
    uint64_t client = 0, attempts = 0, granted = 0;
    number rate;
    LOCKMARK_FIELDS(client, attempts, granted, never_null(rate))
  } worst_success;
  // Of its latencies, only the p99 is known.
  struct client_response : latencies {
    optional<uint64_t> client;
    string why_unknown;
    LOCKMARK_FIELDS(client, only_fields("q n supported refused value_ns", quantiles),
                    or_null(why_unknown))
  } worst_response;
  vector<message> starvation;
  LOCKMARK_FIELDS(jain_run, jain_windowed, windows, owner_change_share, working_set_size,
                  grants_to_reacquire_median, bypass_p99, bypass_max, as_whole(longest_wait_ns),
                  grants_per_client_min, null_if(!grants_per_client_min, grants_per_client_max),
                  or_null(grants_per_client), clients_without_grant, or_null(worst_success),
                  worst_response, starvation)
};

struct cost_section {
  number grants, client_commands_per_grant, round_trips_per_grant, bytes_out_per_grant,
      bytes_in_per_grant, wakeups_per_grant;
  uint64_t reconnects = 0;
  number server_commands_per_grant;
  named<uint64_t> server;
  LOCKMARK_FIELDS(never_null(as_whole(grants)), client_commands_per_grant, round_trips_per_grant,
                  bytes_out_per_grant, bytes_in_per_grant, wakeups_per_grant, reconnects,
                  server_commands_per_grant, or_null(server))
};

struct server_cpu_section {
  optional<message> unknown;  // why the run has no server_cpu_ns_per_cycle
  string source;
  double cycles_per_s = 0;
  string connections;
  uint64_t nodes = 0;
  string busiest_node;
  number busiest_node_ns_per_cycle;
  double cores = 0, idle_cores = 0, main_thread_share = 0, core_wait_share = 0;
  LOCKMARK_FIELDS(unknown, or_absent(source), absent_if(source.empty(), cycles_per_s),
                  absent_if(source.empty(), connections), absent_if(source.empty(), nodes),
                  absent_if(source.empty(), busiest_node),
                  absent_if(source.empty(), as_whole(busiest_node_ns_per_cycle)),
                  absent_if(source.empty(), cores), absent_if(source.empty(), idle_cores),
                  absent_if(source.empty(), main_thread_share),
                  absent_if(source.empty(), core_wait_share))
};

struct node_section {
  string address;
  uint64_t requests = 0, errors = 0;
  number mean_ns, p50_ns, p99_ns, max_ns;
  LOCKMARK_FIELDS(address, requests, errors, as_whole(mean_ns), as_whole(p50_ns), as_whole(p99_ns),
                  as_whole(max_ns))
};

struct resource_use {
  double before = 0, peak = 0, end = 0, growth = 0;
  LOCKMARK_FIELDS(as_whole(before), as_whole(peak), as_whole(end), as_whole(growth))
};

struct server_section {
  struct work_entry {
    string kind, name, server;
    uint64_t events = 0, total_ns = 0;
    LOCKMARK_FIELDS(kind, name, or_null(server), or_null(events), total_ns)
  };
  vector<work_entry> work;
  string item_unit;
  number items_per_grant;
  vector<string> costs;
  LOCKMARK_FIELDS(work, or_null(item_unit), items_per_grant, costs)
};

struct violation {
  struct hold {
    uint64_t client = 0;
    string who;
    double granted_ns = 0, release_sent_ns = 0;
    optional<uint64_t> token;
    bool open_at_end = false;
    LOCKMARK_FIELDS(client, who, as_whole(granted_ns), as_whole(release_sent_ns), never_null(token),
                    open_at_end)
  } first, second;
  uint64_t key = 0;
  int64_t overlap_ns = 0, clock_error_ns = 0;
  bool certain = false;
  LOCKMARK_FIELDS(key, overlap_ns, clock_error_ns, certain, first, second)

  void count_from(double origin_ns) {
    for (hold* h : {&first, &second}) {
      h->granted_ns -= origin_ns;
      h->release_sent_ns -= origin_ns;
    }
  }
};

// The holds of one key. They are in columns, because two hundred objects would be most of the file.
struct hold_columns {
  struct overlap {
    double from_ns = 0, to_ns = 0;
    LOCKMARK_FIELDS(as_whole(from_ns), as_whole(to_ns))
  };
  string which;
  uint64_t key = 0;
  vector<uint64_t> client;
  vector<double> granted_ns, release_sent_ns;
  vector<overlap> overlaps;
  LOCKMARK_FIELDS(which, key, client, as_whole(granted_ns), as_whole(release_sent_ns), overlaps)
};

struct safety_section {
  optional<uint64_t> holders_allowed;
  uint64_t certain_violations = 0, possible_violations = 0, stale_tokens = 0, lost_updates = 0,
           broken_promises = 0;
  struct orphaned_holds {
    uint64_t holds = 0;
    int64_t longest_ns = 0;
    LOCKMARK_FIELDS(holds, or_null(longest_ns))
  } orphaned;
  struct guard_section {
    uint64_t writes = 0, lost_updates = 0;
    optional<uint64_t> stale_accesses;
    uint64_t writes_without_token = 0;
    optional<uint64_t> misjudged_without_order;
    bool fenced = false;
    LOCKMARK_FIELDS(writes, lost_updates, never_null(stale_accesses), writes_without_token,
                    never_null(misjudged_without_order), fenced)
  } guard;
  vector<violation> examples;
  vector<hold_columns> holds;
  LOCKMARK_FIELDS(holders_allowed, certain_violations, possible_violations, stale_tokens,
                  lost_updates, broken_promises, orphaned, or_null(guard), examples, holds)
};

struct harness_section {
  uint64_t workers = 0, participants = 0, times_throttled = 0;
  number cpu_cores_used, busiest_worker_share, proxies_share, steal_share, cpu_waiting_share;
  number other_programs_cores, run_queue_cores, offered_per_s, achieved_per_s;
  struct floor_section {
    number cycles_per_s;
    time response_p50_ns, response_p99_ns;
    LOCKMARK_FIELDS(cycles_per_s, never_null(as_whole(response_p50_ns)),
                    never_null(as_whole(response_p99_ns)))
  } floor;
  struct littles_law_section {
    number clients_in_flight_mean, relative_difference;
    bool fails = false;
    LOCKMARK_FIELDS(clients_in_flight_mean, relative_difference, fails)
  } littles_law;
  LOCKMARK_FIELDS(workers, participants, cpu_cores_used, busiest_worker_share, proxies_share,
                  steal_share, times_throttled, cpu_waiting_share, other_programs_cores,
                  run_queue_cores, offered_per_s, achieved_per_s, or_null(floor), littles_law)
};

struct provenance_section {
  string lockmark_version, git_revision, compiler, build_type, sanitizers, job;
  bool git_dirty = false, assertions = false;
  struct host_section {
    string name, kernel, cpu_model;
    uint64_t cores = 0;
    string clock_source;
    number load_average_before;
    LOCKMARK_FIELDS(or_null(name), or_null(kernel), or_null(cpu_model), or_null(cores),
                    or_null(clock_source), load_average_before)
  } host;
  named<string> libraries, server, lock_options;
  vector<string> preflight;
  LOCKMARK_FIELDS(lockmark_version, or_null(git_revision), null_if(git_revision.empty(), git_dirty),
                  compiler, or_null(build_type), or_null(sanitizers), assertions, libraries, host,
                  or_null(server), preflight, lock_options, job)
};

struct obligation {
  string kind, subject, state, text, cause;
  uint64_t observations = 0;
  LOCKMARK_FIELDS(kind, or_null(subject), state, observations, or_null(text), or_null(cause))
};

// Every saved result has this section.
struct conclusion_section {
  string grade;
  int exit_status = 0;
  string headline;
  vector<obligation> obligations;
  LOCKMARK_FIELDS(grade, exit_status, headline, obligations)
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
  string schema_version;
  run_section run;
  verdict_section verdict;
  counts_section counts;
  number success_rate, tps;
  uint64_t samples = 0;
  struct late_grants_section {
    optional<uint64_t> count;
    time max_overrun_ns;
    bool timeout_ignored = false;
    LOCKMARK_FIELDS(never_null(count), as_whole(max_overrun_ns), timeout_ignored)
  } late_grants;
  struct gap_section {
    number length_ns;
    double began_ns = 0;
    LOCKMARK_FIELDS(as_whole(length_ns), null_if(!length_ns, as_whole(began_ns)))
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
    distribution hold, release, timer_lag, queue_lag, loop_lag, pipe, renewal, pool_wait, hiccup;
    distribution thread_lag;
    LOCKMARK_FIELDS(hold, release, timer_lag, thread_lag, queue_lag, loop_lag, pipe, renewal,
                    pool_wait, hiccup)
  } durations;
  waits_section waits;
  struct handoff_section {
    optional<distribution> transfer, self_reacquire;
    number idle_while_wanted_share, held_share, saturated_identity;
    LOCKMARK_FIELDS(transfer, self_reacquire, idle_while_wanted_share, held_share,
                    saturated_identity)
  } handoff;
  fairness_section fairness;
  cost_section cost_per_acquire;
  number server_cpu_ns_per_cycle;
  server_cpu_section server_cpu;
  vector<node_section> nodes;
  named<resource_use> resources;
  server_section server;
  safety_section safety;
  harness_section harness;
  struct load_host {
    string agent, host;
    number cores;
    vector<uint64_t> participants;
    struct clock_section {
      int64_t offset_ns = 0;
      uint64_t exchanges = 0, breaks = 0;
      optional<int64_t> error_p50_ns, error_p99_ns, error_max_ns;
      LOCKMARK_FIELDS(offset_ns, exchanges, breaks, error_p50_ns, error_p99_ns, error_max_ns)
    } clock;
    int64_t late_ns = 0;
    bool lost = false, relayed = false;
    LOCKMARK_FIELDS(agent, or_null(host), cores, participants, clock, late_ns, lost, relayed)
  };
  vector<load_host> hosts;
  optional<client_code> client;
  provenance_section provenance;
  struct limits_section {
    string verdict, text;  // empty without limits
    LOCKMARK_FIELDS(verdict, text)
  } limits;
  conclusion_section conclusion;
  LOCKMARK_FIELDS(schema_version, run, verdict, counts, success_rate, tps, samples, late_grants,
                  longest_gap, marks, faults, cluster, stages, trace, operations, roles, burst,
                  standby, deadlocks, or_null(writes), quantiles, durations, waits, handoff,
                  fairness, cost_per_acquire, as_whole(server_cpu_ns_per_cycle),
                  or_null(server_cpu), nodes, resources, server, safety, harness, hosts, client,
                  what_if, provenance, conclusion, or_absent(limits))

  format_limits earlier;

  bool has_writes() const { return !writes.mode.empty(); }
  uint64_t violations() const { return verdict.violations.value_or(0); }
};

// Reads and upgrades the content of a run.json. Throws json::type_error.
run_record load_run(const json& content);

// The content of a run.json. REQUIRES: `run` is not from a file of an earlier format.
json content_of(const run_record& run);

// The value of a server fact or a lock option. Empty if there is none.
string value_named(const named<string>& all, std::string_view name);

}  // namespace lockmark::stored
