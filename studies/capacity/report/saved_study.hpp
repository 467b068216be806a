// One study of a capacity.json of any released format, and its values as text. An unknown value is
// shown as "-".
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "harness/analysis/stored/run_record.hpp"
#include "harness/output/provenance.hpp"

namespace lockmark::capacity {

using stored::json;
using stored::number;

struct saved_figure {
  number value, low, high;
  std::vector<std::string> runs;
  LOCKMARK_FIELDS(value, low, high, runs)
};

struct saved_percentile {
  struct time {
    number s, of_grants_s;
    bool at_least = false, refused = false;
    LOCKMARK_FIELDS(s, of_grants_s, at_least, refused)
  } value, low, high;
  number q;
  LOCKMARK_FIELDS(value, low, high, q)
};

struct saved_step {
  number rate_per_s, granted_per_s, granted_share;
  std::string phase, verdict;
  double doubt = 0;
  bool overloaded = false, harness_to_blame = false;
  struct late_share {
    number share, low, high;
    LOCKMARK_FIELDS(share, low, high)
  };
  std::vector<late_share> late;
  std::vector<saved_percentile> quantiles_of_last_run;
  saved_figure backlog_growth_per_s;
  struct host_noise {
    number timer_lag_s, longest_lag_s, steal_share;
    LOCKMARK_FIELDS(timer_lag_s, longest_lag_s, steal_share)
  } noise;
  std::vector<std::string> runs;
  LOCKMARK_FIELDS(rate_per_s, granted_per_s, granted_share, phase, verdict, doubt, overloaded,
                  harness_to_blame, late, quantiles_of_last_run, backlog_growth_per_s, noise, runs)
};

struct saved_search {
  saved_figure highest_rate_per_s, limit_per_s;
  number estimated_limit_per_s;
  std::string limited_by, bottleneck;
  std::optional<std::uint64_t> clients;
  bool nothing_failed = false, limited_by_harness = false, generator_saturated = false;
  struct confirmation {
    double needed_budget_s = 0, confirmation_attempts = 0, attempts_needed = 0;
    LOCKMARK_FIELDS(needed_budget_s, confirmation_attempts, attempts_needed)
  } conclusion;
  std::vector<saved_step> probes;
  LOCKMARK_FIELDS(highest_rate_per_s, limit_per_s, estimated_limit_per_s, limited_by, bottleneck,
                  clients, nothing_failed, limited_by_harness, generator_saturated, conclusion,
                  probes)

  const number& confirmed_per_s() const { return highest_rate_per_s.value; }
};

struct saved_answer {
  std::string verdict, cause, reason, fix;  // all empty if there is no answer
  LOCKMARK_FIELDS(verdict, cause, reason, fix)
};

struct saved_prediction {
  number rate_per_s, utilisation, predicted_mean_wait_s, mean_error, predicted_quantile_s,
      quantile_error;
  saved_figure measured_mean_wait_s;
  saved_percentile measured_quantile;
  std::string run;
  LOCKMARK_FIELDS(rate_per_s, utilisation, predicted_mean_wait_s, mean_error, predicted_quantile_s,
                  quantile_error, measured_mean_wait_s, measured_quantile, run)
};

struct saved_cell {
  std::uint64_t clients = 0;
  std::string keys, hold;
  saved_figure granted_per_s;
  number hold_mean_s, handoff_mean_s, bound_per_s;
  std::optional<saved_prediction> random_arrivals;
  LOCKMARK_FIELDS(clients, keys, hold, granted_per_s, hold_mean_s, handoff_mean_s, bound_per_s,
                  random_arrivals)
};

struct saved_scaling {
  std::string keys, hold, says;
  std::vector<std::string> runs;
  struct coefficients {
    number contention, contention_low, contention_high, coherence, coherence_low, coherence_high;
    double worst_residual = 0;
    LOCKMARK_FIELDS(contention, contention_low, contention_high, coherence, coherence_low,
                    coherence_high, worst_residual)
  } fit;
  LOCKMARK_FIELDS(keys, hold, says, runs, fit)
};

struct saved_plan_line {
  std::string name, value, range, why;
  std::vector<std::string> runs;
  struct values {
    bool measured = true, is_upper_bound = false;
    number lease_s, pause_s, confirmed_server_per_s, server_cpu_ns_per_cycle,
        busiest_node_cpu_ns_per_cycle, cycles_per_s;
    json shards, servers;
    std::string unit, result, connections;
    LOCKMARK_FIELDS(measured, is_upper_bound, lease_s, pause_s, confirmed_server_per_s,
                    server_cpu_ns_per_cycle, busiest_node_cpu_ns_per_cycle, cycles_per_s, shards,
                    servers, unit, result, connections)
  } data;
  LOCKMARK_FIELDS(name, value, range, why, runs, data)
};

inline constexpr const char* shards_line_name = "shards of the lock";
inline constexpr const char* servers_line_name = "servers like this one";
inline constexpr const char* cost_line_name = "server CPU per cycle";

// An empty line if the plan has none of this name.
saved_plan_line line_named(const std::vector<saved_plan_line>& plan, std::string_view name);

// One of several wanted rates.
struct saved_growth {
  number wanted_per_s;
  saved_answer answer;
  std::vector<saved_plan_line> plan;
  LOCKMARK_FIELDS(wanted_per_s, answer, plan)
};

// The fields of the first search are at the top level of the study.
struct saved_study : saved_search {
  std::string lock, name, topology, target, scenario, workload, job;
  std::vector<std::string> objectives, invalid_runs, notes;
  saved_answer answer, unconfirmed;
  number wanted_per_s;
  bool required = false, optimistic = false;
  std::optional<bool> fair, complete;
  struct basic_figures {
    saved_figure lone_wait_s, hold_s, handoff_s, service_s, bound_per_s, crowded_per_s,
        own_keys_per_s;
    LOCKMARK_FIELDS(lone_wait_s, hold_s, handoff_s, service_s, bound_per_s, crowded_per_s,
                    own_keys_per_s)
  } basics;
  struct traffic {
    number rate_per_s;
    double from_s = 0, to_s = 0;
    saved_figure headroom;
    std::vector<stored::hot_key> hottest_keys;
    LOCKMARK_FIELDS(rate_per_s, from_s, to_s, headroom, hottest_keys)
  } trace;
  struct early_end {
    std::string why;
    std::optional<int> exit_status;
    LOCKMARK_FIELDS(why, exit_status)
  } ended_early;
  struct failure {
    std::string type, message;
    LOCKMARK_FIELDS(type, message)
  } lock_failure;
  std::optional<saved_search> server_search;
  std::vector<saved_prediction> model;
  std::vector<saved_cell> sweep;
  std::vector<saved_scaling> scaling;
  std::vector<saved_plan_line> plan;
  std::vector<saved_growth> growth;
  stored::conclusion_section lock_checks;
  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): load_study() decodes the base
  LOCKMARK_FIELDS(lock, name, topology, target, scenario, workload, job, objectives, invalid_runs,
                  notes, answer, unconfirmed, wanted_per_s, required, optimistic, fair, complete,
                  basics, trace, ended_early, lock_failure, server_search, model, sweep, scaling,
                  plan, growth, lock_checks)

  report::provenance origin;

  bool has_lock_failed() const { return !lock_failure.type.empty(); }
  bool has_question() const { return !answer.verdict.empty(); }
};

using study_list = std::vector<saved_study>;

// Throws json::type_error.
saved_study load_study(const json& content);

using number_format = std::string (*)(const number&);

std::string as_time(const number& s);
std::string as_rate(const number& per_s);
std::string as_rate_with_unit(const number& per_s);
std::string as_late_share(const number& share);
std::string as_whole_number(const number& value);
std::string as_error(const number& share);
std::string as_digits(const number& value, int digits);
std::string as_quantile_time(const saved_percentile::time& time);
std::string low_to_high(const saved_figure& figure, number_format format);
// "12 ms (11 ms to 14 ms)"
std::string with_interval(const saved_figure& figure, number_format format);

// Adds separators to the numbers in a value of the plan, which is saved without them.
std::string with_grouped_digits(std::string_view text);

}  // namespace lockmark::capacity
