// The findings of `lockmark capacity`: as values, as JSON and as pages. Computes nothing.
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/capacity/objective.hpp"
#include "harness/capacity/observation.hpp"
#include "harness/capacity/probed.hpp"
#include "harness/capacity/usl.hpp"
#include "harness/report/output.hpp"
#include "harness/report/read.hpp"
#include "harness/trace/summary.hpp"

namespace lockmark::capacity {

// The lock, as known before any measurement.
struct subject {
  std::string lock;
  std::string topology;
  std::string target;  // redacted
  std::string scenario;
  bool fair = false;        // serves its waiters in order
  bool optimistic = false;  // no exclusion: no hand-off, no bound
  bool renewable = false;
  bool leased = false;
  bool shares_session = false;  // all clients of a process share one session
  bool in_memory = false;       // no server: all measured time is the harness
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
  figure server_per_s;      // the same clients, each with its own key, holding for no time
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
  trace::summary summary;
  double from_s = 0;  // the replayed period of the trace
  double to_s = 0;
  double rate_per_s = 0;  // of that period, at the requested speed
};

struct findings {
  subject what;
  std::vector<objective> objectives;
  std::vector<std::string> arguments;
  std::string job;  // YAML, as at the start of the search
  std::optional<basics> base;
  std::vector<probed> probes;
  std::optional<figure> rate;  // the confirmed one; the limit is between `low` and `high`
  double estimate_per_s = 0;   // the most likely limit
  std::uint64_t clients = 0;   // that carried the search
  std::string bottleneck;      // of the saturated lock, with advice
  std::optional<replayed_trace> trace;
  bool nothing_failed = false;       // the highest allowed rate passed
  bool limited_by_harness = false;   // it lagged in the steps that missed the objectives
  bool generator_saturated = false;  // it reached its own limit near the rate found
  std::vector<comparison> model;
  std::vector<cell> cells;
  std::vector<scaling> scalings;
  std::vector<plan_line> plan;
  std::vector<std::string> notes;  // sentences
};

// capacity.json, without the fields that output_of() takes from the runs.
nlohmann::ordered_json to_json(const findings& r);

// `runs` are the runs of the study, which give its date, its versions and the name of its client.
// They may be empty.
report::output output_of(const findings& r, const std::vector<report::recorded_run>& runs);

// The same from a saved capacity.json, of any 1.x version. `runs` matter only for versions before
// 1.3. Throws usage_error, which names `file`.
report::output read_output(std::string_view json_text, const std::string& file,
                           const std::vector<report::recorded_run>& runs);

}  // namespace lockmark::capacity
