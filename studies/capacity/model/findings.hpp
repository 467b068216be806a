// The findings of a capacity study of one lock on one target.
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "harness/base/noise_thresholds.hpp"
#include "harness/job/trace/summary.hpp"
#include "harness/output/effects/effects.hpp"
#include "studies/capacity/model/decline.hpp"
#include "studies/capacity/model/instability.hpp"
#include "studies/capacity/model/key_demand.hpp"
#include "studies/capacity/model/usl.hpp"
#include "studies/capacity/search/objective.hpp"
#include "studies/capacity/search/observation.hpp"
#include "studies/capacity/search/probed.hpp"

namespace lockmark::capacity {

// The lock, as known before any measurement.
struct subject {
  std::string lock;
  std::string client_file;  // options.client, redacted
  std::string topology;
  std::string target;  // redacted
  std::string scenario;
  std::uint32_t holders = 1;  // of one key at a time; 0: any number
  bool fair = false;          // serves its waiters in order
  bool optimistic = false;    // no exclusion: no hand-off, no bound
  bool renewable = false;
  bool leased = false;
  bool shares_session = false;  // all clients of a process share one session
  bool session_bound = false;   // the lock ends with its session or connection
  bool polls = false;           // waiters try again instead of being notified
  bool is_external = false;     // the client runs in processes of its own
  bool in_memory = false;       // no server: all measured time is the harness
  bool is_cluster = false;      // the target has several nodes
  bool locks_rows = false;      // in the transaction that would write them
};

// All times in seconds.
struct basics {
  figure lone_wait;             // response of one client without contention
  figure hold;                  // mean
  figure handoff;               // mean, to another owner, under contention
  figure service;               // hold and hand-off
  double second_moment_s2 = 0;  // of the service time
  double handoff_second_moment_s2 = 0;
  std::optional<figure> bound_per_s;  // keys / service; nothing if demand differs by key
  figure crowded_per_s;               // all clients on the job's keys, demand 1.5 times the bound
  figure server_per_s;  // the same clients, each with its own key, holding for no time
  bool server_run_is_valid = true;
  double own_commands = 0;  // for each of these grants; 0: unknown
};

// M/G/1 compared with the measurement.
struct comparison {
  double rate_per_s = 0;
  double utilisation = 0;
  double predicted_mean_s = 0;
  bounds measured_mean_s;
  double quantile = 0;
  double predicted_quantile_s = 0;
  stats::quantile_estimate measured;
  std::string run;
  double mean_error() const { return predicted_mean_s / measured_mean_s.value - 1; }
  // Nothing if the quantile is not supported or only known to exceed the wait timeout.
  std::optional<double> quantile_error() const;
};

// One combination of the contention sweep.
struct cell {
  std::uint64_t clients = 0;
  std::string keys;
  std::string hold;
  figure granted_per_s;  // closed loop, no pause
  double hold_s = 0;
  double handoff_s = 0;  // all hand-offs, even back to the releasing client; 0: no client waited
  std::optional<double> bound_per_s;
  std::optional<comparison> open;  // the same lock under random arrivals
};

struct scaling {
  std::string keys;
  std::string hold;
  usl_finding found;
  std::vector<std::string> runs;
};

inline constexpr const char* shards_line_name = "shards of the lock";
inline constexpr const char* servers_line_name = "servers like this one";
inline constexpr const char* cost_line_name = "server CPU per cycle";

struct plan_line {
  std::string name;   // "shards of the lock"
  std::string value;  // "4", "250 ms"
  std::string range;  // "4 to 5"; empty: none
  std::string why;
  std::vector<std::string> runs;
  nlohmann::ordered_json data;  // the same as numbers, with units in the keys
};

// The recorded traffic that a search replays.
struct replayed_trace {
  std::string file;
  std::string spool;
  trace::summary summary;
  double from_s = 0;  // the replayed period of the trace
  double to_s = 0;
  bool is_users_period = false;
  double rate_per_s = 0;  // of that period, at the requested speed
};

struct trace_period {
  double from_s = 0;
  double to_s = 0;
};

// A period of a trace that is not replayed, although it has the busiest key.
struct key_period {
  trace_period when;
  double relative_rate = 0;  // as a multiple of the rate of the replayed period
  key_demand demand;
};

// The full load of an external client, repeated with the same clients in twice as many processes.
struct process_test {
  enum class result : std::uint8_t {
    client_limits,  // the throughput rose
    server_limits,  // it did not, although cores were idle
    lacked_cores,
    unclear,  // it rose by no more than noise could explain
  };
  result shows = result::unclear;
  std::uint64_t processes = 0;  // before doubling
  double doubled_per_s = 0;
};

// The closed loop with all clients that precedes a search.
struct full_load {
  figure per_s;
  std::optional<run::resource> limit;
  std::string advice;
  bool server_was_saturated = false;  // by the server's own counters
  std::uint64_t clients = 0;
  std::uint64_t instances = 1;
  std::uint64_t pool_size = 0;        // of each instance; 0: no pool
  bool clients_are_fixed = false;     // by the user
  std::uint64_t refused_clients = 0;  // the smallest number that the target refused; 0: none
  std::string refusal;
  bool refused_by_this_machine = false;
  double starved_gain = 1;  // as in an observation
  std::optional<process_test> more_processes;
  cycle_cost cost;

  bool server_lacked_core() const { return cost.lacked_core && !server_was_saturated; }
  bool has_shown(process_test::result r) const {
    return more_processes && more_processes->shows == r;
  }
};

struct search_findings {
  std::string keys;  // the key distribution
  full_load saturated;
  std::vector<probed> probes;
  std::optional<search_conclusion> conclusion;  // once the search has ended
  std::string run;
  // The blocks at the confirmed rate. Their mean wait is that of the worst block.
  std::vector<observation> confirming;
  bounds mean_wait_s;
  // The share of the requests that failed without contention, if it is too high for any step.
  double always_failing_share = 0;

  std::optional<double> confirmed_per_s() const {
    return conclusion ? conclusion->confirmed_per_s : std::nullopt;
  }
  std::optional<rate_interval> limit() const {
    return conclusion ? conclusion->limit : std::nullopt;
  }
  // These times of all blocks at the confirmed rate.
  stats::histogram confirmed_times(stats::histogram observation::* times) const {
    stats::histogram all;
    for (const observation& block : confirming) all.merge(block.*times);
    return all;
  }
  // Does nothing unless a rate is confirmed.
  void withdraw_confirmation(search_ending ending) {
    if (!conclusion || !conclusion->confirmed_per_s) return;
    conclusion->ending = ending;
    conclusion->confirmed_per_s.reset();
    confirming.clear();
  }
  bool ended_as(search_ending ending) const { return conclusion && conclusion->ending == ending; }
  bool blames_host() const { return conclusion && conclusion->blames_host; }
  // The steps that failed then give no upper bound on the limit.
  bool had_busy_host() const {
    return blames_host() || saturated.starved_gain > noise::reserved_tps_gain;
  }
};

// Short runs of one recommended change, at the rate that one server would get.
struct advice_test {
  enum class result : std::uint8_t { met, missed, unclear, not_run };
  stored::tried_change change;  // its effects are known only if the unchanged job ran as well
  result shows = result::not_run;
  double rate_per_s = 0;
  bool is_share = false;  // that is the rate of one of several servers
  std::string
      detail{};  // a clause: the share of late requests, or why it is unclear or did not run
  std::vector<std::string> runs{};
};

// A wanted rate below the highest one.
struct lower_rate_plan {
  double wanted_per_s = 0;
  std::vector<plan_line> plan{};
};

// The study stopped before it was complete.
struct early_end {
  std::string why;
  int exit_status = 0;
  LOCKMARK_FIELDS(why, exit_status)
};

struct findings {
  subject what;
  std::vector<objective> objectives;
  std::optional<double> wanted_per_s;        // the highest
  std::vector<lower_rate_plan> lower_rates;  // in rising order
  bool is_required = false;                  // any answer but YES fails the command
  double pause_s = 0;  // the longest pause or failover that a holder has to survive
  double wait_s = 0;   // the job's acquire timeout
  std::vector<std::string> arguments;
  std::string job;       // YAML, as at the start of the search
  std::string workload;  // in words
  std::optional<replayed_trace> trace;
  // False if requests do not each queue for one key. The answer then rests on measurements alone.
  bool has_queue_model = true;
  bool writes = false;
  double write_s = 0;  // the usual time to read, write and commit; `demand` includes it once known
  key_demand demand;
  std::optional<key_period> hottest_period;
  std::optional<trace_period> unmeasured_burst;  // the confirmed rate does not cover it
  // The mean acquire time without contention. Until it is measured, the job's added latency.
  double lone_wait_s = 0;
  // A key stays blocked for at least this long between two holds, however many clients wait.
  double least_handoff_s = 0;
  std::optional<double> rate_limit_per_s;  // above this rate, the server refuses free keys
  std::optional<basics> base;
  std::optional<storage_growth> storage;  // in the run with the most grants
  search_findings search;                 // of the job as it is
  // The same job with keys that do not contend. Only if the keys limit the first search to less
  // than the wanted rate.
  std::optional<search_findings> server_search;
  std::optional<slowdown> slows_down;  // during the first search
  std::optional<decline> declines;     // at the wanted rate
  std::optional<stall_pattern> stalls;
  std::optional<early_end> ended_early;
  bool is_complete = false;
  std::vector<comparison> model;
  std::vector<cell> cells;
  std::vector<scaling> scalings;
  std::vector<advice_test> advice_tests;
  std::vector<plan_line> plan;
  std::vector<std::string> invalid_runs;  // apart from the searches, whose steps are judged singly
  std::vector<std::string> notes;         // sentences
};

}  // namespace lockmark::capacity
