// One run's results that matter for capacity. The program makes it from a run's result; tests make
// it from a simulated lock.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "harness/analysis/cause.hpp"
#include "harness/base/stats/confidence.hpp"
#include "harness/base/stats/histogram.hpp"
#include "studies/capacity/search/evidence.hpp"

namespace lockmark::capacity {

// Data that stays on a server with a quota.
struct storage_growth {
  double bytes_per_grant = 0;
  double free_bytes = 0;
  bool is_trimmed = false;  // the server is known to remove old data
  std::uint64_t grants = 0;
  std::string run;
};

// The servers' CPU time per cycle.
struct cycle_cost {
  std::optional<double> ns{};
  std::optional<double> busiest_node_ns{};
  double cycles_per_s = 0;
  std::string connections{};
  std::uint64_t nodes = 0;
  bool lacked_core = false;  // a local server often waited for one, or the machine was full
  std::string text{};        // with its rate, or why it is unknown; empty without a server
};

struct observation {
  double write_s = 0;  // the median time to read, write and commit; 0 if the job does not write
  std::string run;     // name of its folder

  double granted_per_s = 0;   // optimistic: commits
  double granted_share = 1;   // of all attempts
  std::uint64_t dropped = 0;  // due, but never begun
  // The median time of a refusal, if most failed attempts were refused before their timeout.
  std::optional<double> refused_after_s;
  bool clients_all_busy = false;
  std::vector<stretches> against;                   // one per objective
  std::vector<stats::quantile_estimate> quantiles;  // of responses, as requested
  // Durations of granted attempts and of what followed.
  stats::histogram hold;
  stats::histogram release;
  stats::histogram transfer;        // hand-offs to another client
  stats::histogram self_reacquire;  // and back to the releasing client
  stats::histogram renewal;
  double commands_per_grant = 0;  // 0: unknown
  double tries_per_grant = 1;
  double granted_share_of_tries = 1;
  bool server_was_saturated = false;  // by the server's own counters
  bool lacked_cores = false;          // more processes would have found no idle core
  bool valid = false;                 // false: partly distorted by the harness
  std::optional<run::resource> limit;
  std::string advice;  // what to change about the bottleneck
  std::vector<std::string> reasons;
  double starved_gain = 1;  // by this factor, other programs may have lowered the throughput
  std::optional<storage_growth> storage;
  cycle_cost cost;
};

// A number, its interval (95 % unless stated otherwise), and the runs it rests on.
struct figure {
  double value = 0;
  double low = 0;
  double high = 0;
  std::vector<std::string> runs;
};

}  // namespace lockmark::capacity
