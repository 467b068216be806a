// One study of capacity.json, as it is written and as it is read from any released format, and its
// values as text. Times are in seconds. An unknown value is saved as null and shown as "-".
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "harness/analysis/stored/run_record.hpp"
#include "harness/output/provenance.hpp"
#include "studies/capacity/model/findings.hpp"

namespace lockmark::capacity {

using stored::json;
using stored::number;

struct saved_figure {
  number value{}, low{}, high{};
  std::vector<std::string> runs{};
  LOCKMARK_FIELDS(value, low, high, runs)
};

// Saves a figure without its runs.
auto as_interval(auto& member) {
  return only_fields("value low high", member);
}

struct saved_percentile {
  struct time {
    number s{};
    bool at_least = false, refused = false;
    number of_grants_s{};
    LOCKMARK_FIELDS(s, at_least, refused, or_absent(of_grants_s))
  };
  number q{};
  std::int64_t n = 0;
  time value{}, low{}, high{};
  LOCKMARK_FIELDS(q, n, or_null(value), or_null(low), or_null(high))
};

struct saved_step {
  struct late_share {
    std::string objective;
    number allowed_share, share, low, high;
    std::int64_t attempts = 0;
    double worth_attempts = 0;
    LOCKMARK_FIELDS(objective, allowed_share, share, low, high, attempts, worth_attempts)
  };
  number rate_per_s;
  int look = 1;
  bool confirms = false;
  std::string phase;
  double length_s = 0, doubt = 0;
  std::string verdict;
  std::vector<late_share> late{};
  std::vector<saved_percentile> quantiles_of_last_run{};
  bounds mean_wait_s;
  number granted_per_s, granted_share;
  std::uint64_t dropped = 0;
  saved_figure backlog_growth_per_s;
  bool overloaded = false, all_clients_were_busy = false;
  double service_s = 0;
  bool harness_to_blame = false;
  std::optional<step_noise> noise;
  std::vector<std::string> runs;
  LOCKMARK_FIELDS(rate_per_s, look, confirms, phase, length_s, doubt, verdict, late,
                  quantiles_of_last_run, mean_wait_s, granted_per_s, granted_share, dropped,
                  as_interval(backlog_growth_per_s), overloaded, all_clients_were_busy,
                  or_null(service_s), harness_to_blame, noise, runs)
};

struct saved_search {
  std::string keys, limited_by, bottleneck;
  saved_figure highest_rate_per_s, limit_per_s;
  number estimated_limit_per_s;
  std::optional<std::uint64_t> clients;
  bool nothing_failed = false, limited_by_harness = false, generator_saturated = false;
  struct confirmation {
    std::string ending;
    double margin = 0;
    bounds floor_share;
    std::string floor_objective;
    std::int64_t confirmation_attempts = 0, attempts_needed = 0;
    double needed_budget_s = 0;
    LOCKMARK_FIELDS(ending, margin, floor_share, floor_objective, confirmation_attempts,
                    attempts_needed, or_null(needed_budget_s))
  } conclusion;
  struct doubled_processes {
    std::string result;
    std::uint64_t processes = 0;
    double per_s = 0, doubled_per_s = 0;
    LOCKMARK_FIELDS(result, processes, per_s, doubled_per_s)
  } process_test;
  std::vector<saved_step> probes;
  // saved_study lists these too.
  LOCKMARK_FIELDS(keys, or_null(highest_rate_per_s), estimated_limit_per_s,
                  or_null(as_interval(limit_per_s)), limited_by, or_null(conclusion), clients,
                  bottleneck, or_null(process_test), nothing_failed, limited_by_harness,
                  generator_saturated, probes)

  const number& confirmed_per_s() const { return highest_rate_per_s.value; }
};

struct saved_answer {
  std::string verdict, cause, reason, fix;  // all empty if there is no answer
  LOCKMARK_FIELDS(verdict, cause, reason, fix)
};

struct saved_prediction {
  number rate_per_s, utilisation, predicted_mean_wait_s;
  saved_figure measured_mean_wait_s;
  number mean_error, predicted_quantile_s;
  saved_percentile measured_quantile;
  number quantile_error;
  std::string run;
  LOCKMARK_FIELDS(rate_per_s, utilisation, predicted_mean_wait_s, as_interval(measured_mean_wait_s),
                  mean_error, predicted_quantile_s, measured_quantile, quantile_error, run)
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
    double one_client_per_s = 0, worst_residual = 0;
    LOCKMARK_FIELDS(contention, contention_low, contention_high, coherence, coherence_low,
                    coherence_high, one_client_per_s, worst_residual)
  } fit{};
  std::optional<usl_finding::peak> peak;
  LOCKMARK_FIELDS(keys, hold, says, runs, or_null(fit), peak)
};

struct saved_plan_line : plan_line {
  // Each line has its own keys in `data`. Reading also fills this with those that reports use.
  struct values {
    bool measured = true, is_upper_bound = false;
    number lease_s, pause_s, confirmed_server_per_s, server_cpu_ns_per_cycle, cycles_per_s;
    json shards, servers;
    std::string unit, result;
    LOCKMARK_FIELDS(measured, is_upper_bound, lease_s, pause_s, confirmed_server_per_s,
                    server_cpu_ns_per_cycle, cycles_per_s, shards, servers, unit, result)
  } known{};
  std::string shown_value{}, shown_range{};  // with digit separators; set by load_study()
  LOCKMARK_FIELDS(name, value, range, why, runs, data, saved_as("data", absent_if(true, known)))
};

// An empty line if the plan has none of this name.
saved_plan_line line_named(const std::vector<saved_plan_line>& plan, std::string_view name);

// One of several wanted rates.
struct saved_growth {
  number wanted_per_s;
  saved_answer answer;
  std::vector<saved_plan_line> plan;
  LOCKMARK_FIELDS(wanted_per_s, or_null(answer), plan)
};

// The fields of the first search are at the top level of the study.
struct saved_study : saved_search {
  std::string capacity_schema_version, lock, name, topology, target, scenario, workload, job;
  std::vector<std::string> objectives, arguments, invalid_runs, notes;
  saved_answer answer, unconfirmed;
  number wanted_per_s;
  bool required = false, measures_the_harness = false, optimistic = false;
  std::optional<bool> fair, complete;
  struct basic_figures {
    saved_figure lone_wait_s, hold_s, handoff_s, service_s;
    double service_second_moment_s2 = 0;
    saved_figure bound_per_s, crowded_per_s, own_keys_per_s;
    double own_keys_commands_per_grant = 0;
    LOCKMARK_FIELDS(lone_wait_s, hold_s, handoff_s, service_s, service_second_moment_s2,
                    or_null(bound_per_s), crowded_per_s, own_keys_per_s,
                    or_null(own_keys_commands_per_grant))
  } basics;
  struct key_load {
    std::string name;
    number share, hold_s, most_per_s;
    number demand_per_s{}, utilization{}, fitting_hold_s{};  // at the wanted rate
    std::optional<std::uint64_t> fitting_split{};
    LOCKMARK_FIELDS(or_null(name), share, hold_s, most_per_s, or_absent(demand_per_s),
                    or_absent(utilization), or_absent(fitting_split), or_absent(fitting_hold_s))
  } hottest_key;
  struct traffic {
    std::string file;
    std::uint64_t rows = 0;
    double from_s = 0, to_s = 0;
    number rate_per_s;
    saved_figure headroom{};
    std::vector<stored::hot_key> hottest_keys{};
    LOCKMARK_FIELDS(file, rows, from_s, to_s, rate_per_s, or_null(as_interval(headroom)),
                    hottest_keys)
  } trace;
  std::optional<capacity::slowdown> slowdown;
  std::optional<stall_pattern> stalls;
  std::optional<early_end> ended_early;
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
  report::provenance origin;
  stored::conclusion_section lock_checks;
  std::string client_file;           // options.client, which is saved only as a part of `job`
  bool answer_quotes_limit = false;  // its reason has limit_range(); set by load_study()
  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): it includes the base's list
  LOCKMARK_FIELDS(capacity_schema_version, or_null(answer), wanted_per_s, required, workload, lock,
                  topology, target, scenario, measures_the_harness, fair, optimistic, objectives,
                  arguments, job, or_null(basics), or_null(hottest_key), or_null(trace), keys,
                  or_null(highest_rate_per_s), estimated_limit_per_s,
                  or_null(as_interval(limit_per_s)), limited_by, or_null(conclusion), clients,
                  bottleneck, or_null(process_test), nothing_failed, limited_by_harness,
                  generator_saturated, probes, or_null(unconfirmed), slowdown, stalls,
                  server_search, complete, ended_early, model, sweep, scaling, plan, growth,
                  invalid_runs, notes, or_null(lock_failure), name, or_null(origin.started_utc),
                  or_null(origin.cpu), or_null(origin.server_version),
                  or_null(origin.client_version), or_null(origin.lockmark_version),
                  only_fields("obligations", lock_checks))

  bool has_lock_failed() const { return !lock_failure.type.empty(); }
  bool has_question() const { return !answer.verdict.empty(); }
};

using study_list = std::vector<saved_study>;

// Everything but the fields that come from the study's runs.
saved_study record_of(const findings& f);
// Throws json::type_error.
saved_study load_study(const json& content);
// "900/s to 1,100/s"
std::string limit_range(const saved_study& study);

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

}  // namespace lockmark::capacity
