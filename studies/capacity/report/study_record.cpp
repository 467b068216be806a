// Turns the findings of a study into the record that capacity.json saves.
#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "studies/capacity/answer/answer.hpp"
#include "studies/capacity/answer/plan.hpp"
#include "studies/capacity/model/deployment.hpp"
#include "studies/capacity/report/report.hpp"
#include "studies/capacity/report/saved_study.hpp"

namespace lockmark::capacity {
namespace {

// In the order of search_ending, and of process_test::result.
constexpr std::array ending_names{"confirmed", "no_rate", "too_few_attempts", "unsteady"};
constexpr std::array process_result_names{"client", "server", "lacked_cores", "unclear"};

saved_figure to_saved(const figure& f) {
  return {f.value, f.low, f.high, f.runs};
}

saved_percentile to_saved(const stats::quantile_estimate& e) {
  if (!e.supported) return {e.q, e.n};
  const auto time = [](const stats::quantile_ns& t) {
    return saved_percentile::time{static_cast<double>(t.value_ns) / 1e9, t.censored, t.refused};
  };
  saved_percentile saved{e.q, e.n, time(e.value), time(e.interval.low), time(e.interval.high)};
  if (e.of_grants_ns) saved.value.of_grants_s = static_cast<double>(*e.of_grants_ns) / 1e9;
  return saved;
}

saved_study::basic_figures to_saved(const basics& b) {
  return {.lone_wait_s = to_saved(b.lone_wait),
          .hold_s = to_saved(b.hold),
          .handoff_s = to_saved(b.handoff),
          .service_s = to_saved(b.service),
          .service_second_moment_s2 = b.second_moment_s2,
          .bound_per_s = b.bound_per_s ? to_saved(*b.bound_per_s) : saved_figure{},
          .crowded_per_s = to_saved(b.crowded_per_s),
          .own_keys_per_s = to_saved(b.server_per_s),
          .own_keys_commands_per_grant = b.own_commands};
}

saved_step to_saved(const probed& p, const std::vector<objective>& objectives) {
  const probe_result& found = p.found;
  saved_step step{
      .rate_per_s = p.what.rate_per_s,
      .confirms = p.what.phase == search_phase::confirm,
      .phase = name_of(p.what.phase),
      .length_s = p.what.length_s,
      .doubt = rate_search::doubt,
      .verdict = name_of(p.verdict),
      .mean_wait_s = p.mean_wait_s,
      .granted_per_s = p.granted_per_s,
      .granted_share = found.granted_share,
      .dropped = found.dropped,
      .backlog_growth_per_s = {found.backlog.per_s, found.backlog.low, found.backlog.high},
      .overloaded = found.overloaded,
      .all_clients_were_busy = p.pool_was_used_up,
      .service_s = p.service_s,
      .harness_to_blame = p.harness_to_blame,
      .noise = p.noise,
      .runs = p.runs};
  for (std::size_t i = 0; i < found.objectives.size(); ++i) {
    const share_bounds& late = found.objectives[i].late;
    step.late.push_back({print_objective(objectives[i]), found.objectives[i].allowed, late.share,
                         late.low, late.high, late.attempts, late.worth});
  }
  for (const auto& q : p.quantiles) step.quantiles_of_last_run.push_back(to_saved(q));
  return step;
}

saved_prediction to_saved(const comparison& c) {
  const bounds& mean = c.measured_mean_s;
  return {.rate_per_s = c.rate_per_s,
          .utilisation = c.utilisation,
          .predicted_mean_wait_s = c.predicted_mean_s,
          .measured_mean_wait_s = {mean.value, mean.low, mean.high},
          .mean_error = c.mean_error(),
          .predicted_quantile_s = c.predicted_quantile_s,
          .measured_quantile = to_saved(c.measured),
          .quantile_error = c.quantile_error(),
          .run = c.run};
}

saved_cell to_saved(const cell& c) {
  return {.clients = c.clients,
          .keys = c.keys,
          .hold = c.hold,
          .granted_per_s = to_saved(c.granted_per_s),
          .hold_mean_s = c.hold_s,
          .handoff_mean_s = c.handoff_s,
          .bound_per_s = c.bound_per_s,
          .random_arrivals = c.open ? std::optional(to_saved(*c.open)) : std::nullopt};
}

saved_scaling to_saved(const scaling& s) {
  const usl_finding& f = s.found;
  saved_scaling saved{
      .keys = s.keys, .hold = s.hold, .says = f.says, .runs = s.runs, .peak = f.found};
  if (f.fit) {
    saved.fit = {f.fit->contention, f.contention_low, f.contention_high, f.fit->coherence,
                 f.coherence_low,   f.coherence_high, f.fit->each_per_s, f.worst_residual};
  }
  return saved;
}

saved_answer to_saved(const std::optional<answer>& a) {
  if (!a) return {};
  return {name_of(a->is), a->cause, a->reason, a->fix};
}

// Numbers are saved without separators.
std::vector<saved_plan_line> to_saved(const std::vector<plan_line>& plan) {
  std::vector<saved_plan_line> lines;
  for (const plan_line& line : plan) {
    lines.push_back({line});
    std::erase(lines.back().value, ',');
    std::erase(lines.back().range, ',');
  }
  return lines;
}

// The confirmed rate is a lower bound of the limit, and `high` is an upper bound.
std::optional<figure> confirmed_figure(const search_findings& search) {
  const std::optional<double> rate = search.confirmed_per_s();
  if (!rate) return std::nullopt;
  const double high = std::max(*rate, search.limit().value_or(rate_interval{}).high);
  return figure{.value = *rate, .low = *rate, .high = high, .runs = {search.run}};
}

void save_search(const findings& f, const search_findings& search, saved_search& to) {
  const full_load& full = search.saturated;
  to.limited_by_harness = search.had_busy_host();
  if (const std::optional<figure> rate = confirmed_figure(search)) {
    to.highest_rate_per_s = to_saved(*rate);
    if (to.limited_by_harness) to.highest_rate_per_s.high = HUGE_VAL;
    to.estimated_limit_per_s = rate->value;
    to.nothing_failed = !search.limit();
  }
  if (const auto limit = search.limit(); limit && !to.limited_by_harness) {
    to.estimated_limit_per_s = limit->estimate;
    to.limit_per_s = {limit->estimate, limit->low, limit->high};
  }
  if (const auto& c = search.conclusion) {
    to.conclusion = {.ending = ending_names.at(std::to_underlying(c->ending)),
                     .margin = 1 - operating_share,
                     .floor_share = c->floor,
                     .floor_objective = print_objective(f.objectives.at(c->floor_objective)),
                     .confirmation_attempts = c->confirmation_attempts,
                     .attempts_needed = c->attempts_needed,
                     .needed_budget_s = c->needed_budget_s};
  }
  if (const auto& test = full.more_processes) {
    to.process_test = {process_result_names.at(std::to_underlying(test->shows)), test->processes,
                       full.per_s.value, test->doubled_per_s};
  }
  const limit_cause cause = cause_of(f, search);
  to.keys = search.keys;
  to.limited_by = name_of(cause);
  to.clients = full.clients;
  to.bottleneck = full.advice;
  to.generator_saturated =
      cause == limit_cause::load_generator && full.limit == run::resource::load_generator;
  for (const probed& step : search.probes) to.probes.push_back(to_saved(step, f.objectives));
}

saved_study::key_load hottest_key_load(const key_demand& demand, const number& wanted_per_s) {
  const key_group& key = demand.groups.front();
  saved_study::key_load load{demand.hottest_name, key.share, key.hold_s,
                             demand.holders / key.hold_s};
  if (!wanted_per_s) return load;
  load.demand_per_s = *wanted_per_s * key.share;
  load.utilization = demand.utilization(*wanted_per_s);
  load.fitting_split = fitting_split(demand, *wanted_per_s);
  load.fitting_hold_s = fitting_hold_s(demand, *wanted_per_s);
  return load;
}

saved_study::traffic to_saved(const replayed_trace& t, const search_findings& search) {
  saved_study::traffic saved{t.file, t.summary.rows, t.from_s, t.to_s, t.rate_per_s};
  if (const std::optional<figure> rate = confirmed_figure(search)) {
    saved.headroom = {rate->value / t.rate_per_s, rate->low / t.rate_per_s,
                      rate->high / t.rate_per_s};
  }
  for (const trace::hot_key& key : t.summary.hottest) {
    const double share = static_cast<double>(key.requests) / static_cast<double>(t.summary.rows);
    saved.hottest_keys.push_back({key.name, key.requests, share});
  }
  return saved;
}

}  // namespace

saved_study record_of(const findings& f) {
  saved_study to;
  to.capacity_schema_version = schema_version;
  to.answer = to_saved(answer_to(f));
  to.wanted_per_s = f.wanted_per_s;
  to.required = f.is_required;
  to.workload = f.workload;
  to.lock = f.what.lock;
  to.client_file = f.what.client_file;
  to.topology = f.what.topology;
  to.target = f.what.target;
  to.scenario = f.what.scenario;
  to.measures_the_harness = f.what.in_memory;
  to.fair = f.what.fair;
  to.optimistic = f.what.optimistic;
  for (const objective& o : f.objectives) to.objectives.push_back(print_objective(o));
  to.arguments = f.arguments;
  to.job = f.job;
  if (f.base) to.basics = to_saved(*f.base);
  if (!f.demand.groups.empty()) to.hottest_key = hottest_key_load(f.demand, f.wanted_per_s);
  if (f.trace) to.trace = to_saved(*f.trace, f.search);
  save_search(f, f.search, to);
  to.unconfirmed = to_saved(why_unconfirmed(f));
  to.slowdown = f.slows_down;
  to.stalls = f.stalls;
  if (f.server_search) save_search(f, *f.server_search, to.server_search.emplace());
  to.complete = f.is_complete;
  to.ended_early = f.ended_early;
  for (const comparison& c : f.model) to.model.push_back(to_saved(c));
  for (const cell& c : f.cells) to.sweep.push_back(to_saved(c));
  for (const scaling& s : f.scalings) to.scaling.push_back(to_saved(s));
  to.plan = to_saved(f.plan);
  for (const auto& [per_s, plan] : f.lower_rates)
    to.growth.push_back({per_s, to_saved(answer_to(asked_for(f, per_s))), to_saved(plan)});
  if (!to.growth.empty()) to.growth.push_back({to.wanted_per_s, to.answer, to.plan});
  to.invalid_runs = f.invalid_runs;
  to.notes = f.notes;
  return to;
}

}  // namespace lockmark::capacity
