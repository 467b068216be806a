// The report for programs. Times in seconds, as everywhere in studies/capacity; null: unknown.
#include <algorithm>

#include "studies/capacity/answer/answer.hpp"
#include "studies/capacity/answer/plan.hpp"
#include "studies/capacity/model/deployment.hpp"
#include "studies/capacity/report/report.hpp"

namespace lockmark::capacity {
namespace {

using json = nlohmann::ordered_json;

json optional_json(const std::optional<double>& value) {
  return value ? json(*value) : json();
}

json figure_json(const figure& f) {
  return {{"value", f.value}, {"low", f.low}, {"high", f.high}, {"runs", f.runs}};
}

json bounds_json(const bounds& b) {
  return {{"value", b.value}, {"low", b.low}, {"high", b.high}};
}

json time_json(const stats::quantile_ns& t) {
  return {{"s", static_cast<double>(t.value_ns) / 1e9},
          {"at_least", t.censored},
          {"refused", t.refused}};
}

json quantile_json(const stats::quantile_estimate& e) {
  json j = {{"q", e.q}, {"n", e.n}};
  j["value"] = e.supported ? time_json(e.value) : json();
  if (e.of_grants_ns) j["value"]["of_grants_s"] = static_cast<double>(*e.of_grants_ns) / 1e9;
  j["low"] = e.supported ? time_json(e.interval.low) : json();
  j["high"] = e.supported ? time_json(e.interval.high) : json();
  return j;
}

json basics_json(const basics& b) {
  json j;
  j["lone_wait_s"] = figure_json(b.lone_wait);
  j["hold_s"] = figure_json(b.hold);
  j["handoff_s"] = figure_json(b.handoff);
  j["service_s"] = figure_json(b.service);
  j["service_second_moment_s2"] = b.second_moment_s2;
  j["bound_per_s"] = b.bound_per_s ? figure_json(*b.bound_per_s) : json();
  j["crowded_per_s"] = figure_json(b.crowded_per_s);
  j["own_keys_per_s"] = figure_json(b.server_per_s);
  j["own_keys_commands_per_grant"] = b.own_commands > 0 ? json(b.own_commands) : json();
  return j;
}

json probe_json(const probed& p, const std::vector<objective>& objectives) {
  json j;
  j["rate_per_s"] = p.what.rate_per_s;
  j["look"] = 1;
  j["confirms"] = p.what.phase == search_phase::confirm;
  j["phase"] = name_of(p.what.phase);
  j["length_s"] = p.what.length_s;
  j["doubt"] = rate_search::doubt;
  j["verdict"] = name_of(p.verdict);
  j["late"] = json::array();
  for (std::size_t i = 0; i < p.found.objectives.size(); ++i) {
    const auto& o = p.found.objectives[i];
    j["late"].push_back({{"objective", print_objective(objectives[i])},
                         {"allowed_share", o.allowed},
                         {"share", o.late.share},
                         {"low", o.late.low},
                         {"high", o.late.high},
                         {"attempts", o.late.attempts},
                         {"worth_attempts", o.late.worth}});
  }
  j["quantiles_of_last_run"] = json::array();
  for (const auto& q : p.quantiles) j["quantiles_of_last_run"].push_back(quantile_json(q));
  j["mean_wait_s"] = bounds_json(p.mean_wait_s);
  j["granted_per_s"] = p.granted_per_s;
  j["granted_share"] = p.found.granted_share;
  j["dropped"] = p.found.dropped;
  j["backlog_growth_per_s"] =
      bounds_json({p.found.backlog.per_s, p.found.backlog.low, p.found.backlog.high});
  j["overloaded"] = p.found.overloaded;
  j["all_clients_were_busy"] = p.pool_was_used_up;
  j["service_s"] = p.service_s > 0 ? json(p.service_s) : json();
  j["harness_to_blame"] = p.harness_to_blame;
  j["noise"] = {{"timer_lag_s", p.noise.timer_lag_s},
                {"longest_lag_s", p.noise.longest_lag_s},
                {"steal_share", optional_json(p.noise.steal_share)}};
  j["runs"] = p.runs;
  return j;
}

json comparison_json(const comparison& c) {
  const auto error = c.quantile_error();
  return {{"rate_per_s", c.rate_per_s},
          {"utilisation", c.utilisation},
          {"predicted_mean_wait_s", c.predicted_mean_s},
          {"measured_mean_wait_s", bounds_json(c.measured_mean_s)},
          {"mean_error", c.mean_error()},
          {"predicted_quantile_s", c.predicted_quantile_s},
          {"measured_quantile", quantile_json(c.measured)},
          {"quantile_error", error ? json(*error) : json()},
          {"run", c.run}};
}

json cell_json(const cell& c) {
  return {{"clients", c.clients},
          {"keys", c.keys},
          {"hold", c.hold},
          {"granted_per_s", figure_json(c.granted_per_s)},
          {"hold_mean_s", c.hold_s},
          {"handoff_mean_s", c.handoff_s},
          {"bound_per_s", c.bound_per_s ? json(*c.bound_per_s) : json()},
          {"random_arrivals", c.open ? comparison_json(*c.open) : json()}};
}

json scaling_json(const scaling& s) {
  json j = {{"keys", s.keys}, {"hold", s.hold}, {"says", s.found.says}, {"runs", s.runs}};
  const usl_finding& f = s.found;
  j["fit"] =
      f.fit ? json{{"contention", f.fit->contention},       {"contention_low", f.contention_low},
                   {"contention_high", f.contention_high},  {"coherence", f.fit->coherence},
                   {"coherence_low", f.coherence_low},      {"coherence_high", f.coherence_high},
                   {"one_client_per_s", f.fit->each_per_s}, {"worst_residual", f.worst_residual}}
            : json();
  j["peak"] =
      f.found ? json{{"clients", f.found->clients}, {"low", f.found->low}, {"high", f.found->high}}
              : json();
  return j;
}

// The confirmed rate is a lower bound of the limit, and `high` is an upper bound.
std::optional<figure> confirmed_figure(const search_findings& search) {
  const std::optional<double> rate = search.confirmed_per_s();
  if (!rate) return std::nullopt;
  const double high = std::max(*rate, search.limit().value_or(rate_interval{}).high);
  return figure{.value = *rate, .low = *rate, .high = high, .runs = {search.run}};
}

const char* name_of_ending(search_ending ending) {
  switch (ending) {
    case search_ending::confirmed: return "confirmed";
    case search_ending::no_rate: return "no_rate";
    case search_ending::too_few_attempts: return "too_few_attempts";
    case search_ending::unsteady: break;
  }
  return "unsteady";
}

json conclusion_json(const findings& r, const search_conclusion& c) {
  return {{"ending", name_of_ending(c.ending)},
          {"margin", 1 - operating_share},
          {"floor_share", bounds_json(c.floor)},
          {"floor_objective", print_objective(r.objectives.at(c.floor_objective))},
          {"confirmation_attempts", c.confirmation_attempts},
          {"attempts_needed", c.attempts_needed},
          {"needed_budget_s", c.needed_budget_s > 0 ? json(c.needed_budget_s) : json()}};
}

const char* name_of_result(process_test::result shown) {
  switch (shown) {
    case process_test::result::client_limits: return "client";
    case process_test::result::server_limits: return "server";
    case process_test::result::lacked_cores: return "lacked_cores";
    case process_test::result::unclear: break;
  }
  return "unclear";
}

json process_test_json(const full_load& full) {
  if (!full.more_processes) return nullptr;
  const process_test& test = *full.more_processes;
  return {{"result", name_of_result(test.shows)},
          {"processes", test.processes},
          {"per_s", full.per_s.value},
          {"doubled_per_s", test.doubled_per_s}};
}

json slowdown_json(const std::optional<slowdown>& s) {
  if (!s) return nullptr;
  return {{"first_service_s", s->service.first_s},
          {"last_service_s", s->service.last_s},
          {"before_per_s", s->before_per_s},
          {"after_per_s", s->after_per_s},
          {"run", s->run}};
}

json stalls_json(const std::optional<stall_pattern>& s) {
  if (!s) return nullptr;
  return {{"count", s->count}, {"length_s", s->length_s}, {"period_s", optional_json(s->period_s)}};
}

// The first search has these fields at the top level of the study.
void add_search(const findings& r, const search_findings& search, json& j) {
  std::optional<figure> rate = confirmed_figure(search);
  const std::optional<rate_interval> limit = search.had_busy_host() ? std::nullopt : search.limit();
  if (rate && search.had_busy_host()) rate->high = HUGE_VAL;
  const limit_cause cause = cause_of(r, search);
  j["keys"] = search.keys;
  j["highest_rate_per_s"] = rate ? figure_json(*rate) : json();
  j["estimated_limit_per_s"] = limit ? json(limit->estimate) : rate ? json(rate->value) : json();
  j["limit_per_s"] = limit ? bounds_json({limit->estimate, limit->low, limit->high}) : json();
  j["limited_by"] = name_of(cause);
  j["conclusion"] = search.conclusion ? conclusion_json(r, *search.conclusion) : json();
  j["clients"] = search.saturated.clients;
  j["bottleneck"] = search.saturated.advice;
  j["process_test"] = process_test_json(search.saturated);
  j["nothing_failed"] = rate && !search.limit();
  j["limited_by_harness"] = search.had_busy_host();
  j["generator_saturated"] = cause == limit_cause::load_generator &&
                             search.saturated.limit == run::resource::load_generator;
  j["probes"] = json::array();
  for (const probed& p : search.probes) j["probes"].push_back(probe_json(p, r.objectives));
}

json answer_json(const std::optional<answer>& a) {
  if (!a) return nullptr;
  return {{"verdict", name_of(a->is)}, {"cause", a->cause}, {"reason", a->reason}, {"fix", a->fix}};
}

json hottest_key_json(const findings& r) {
  if (r.demand.groups.empty()) return nullptr;
  const key_group& key = r.demand.groups.front();
  json j = {{"name", r.demand.hottest_name.empty() ? json() : json(r.demand.hottest_name)},
            {"share", key.share},
            {"hold_s", key.hold_s},
            {"most_per_s", r.demand.holders / key.hold_s}};
  if (!r.wanted_per_s) return j;
  j["demand_per_s"] = *r.wanted_per_s * key.share;
  j["utilization"] = r.demand.utilization(*r.wanted_per_s);
  j["fitting_split"] = fitting_split(r.demand, *r.wanted_per_s);
  j["fitting_hold_s"] = fitting_hold_s(r.demand, *r.wanted_per_s);
  return j;
}

json trace_json(const findings& r, const replayed_trace& t) {
  json j = {{"file", t.file},
            {"rows", t.summary.rows},
            {"from_s", t.from_s},
            {"to_s", t.to_s},
            {"rate_per_s", t.rate_per_s}};
  j["headroom"] = nullptr;
  if (const std::optional<figure> rate = confirmed_figure(r.search)) {
    j["headroom"] = bounds_json(
        {rate->value / t.rate_per_s, rate->low / t.rate_per_s, rate->high / t.rate_per_s});
  }
  j["hottest_keys"] = json::array();
  for (const trace::hot_key& key : t.summary.hottest) {
    j["hottest_keys"].push_back(
        {{"name", key.name},
         {"requests", key.requests},
         {"share", static_cast<double>(key.requests) / static_cast<double>(t.summary.rows)}});
  }
  return j;
}

std::string without_separators(std::string value) {
  std::erase(value, ',');
  return value;
}

json plan_json(const std::vector<plan_line>& plan) {
  json all = json::array();
  for (const plan_line& l : plan) {
    all.push_back({{"name", l.name},
                   {"value", without_separators(l.value)},
                   {"range", without_separators(l.range)},
                   {"why", l.why},
                   {"runs", l.runs},
                   {"data", l.data}});
  }
  return all;
}

json growth_json(const findings& r) {
  json all = json::array();
  const auto add = [&all](const findings& asked, const std::vector<plan_line>& plan) {
    all.push_back({{"wanted_per_s", optional_json(asked.wanted_per_s)},
                   {"answer", answer_json(answer_to(asked))},
                   {"plan", plan_json(plan)}});
  };
  for (const lower_rate_plan& lower : r.lower_rates)
    add(asked_for(r, lower.wanted_per_s), lower.plan);
  if (!all.empty()) add(r, r.plan);
  return all;
}

}  // namespace

json to_json(const findings& r) {
  json j;
  j["capacity_schema_version"] = schema_version;
  j["answer"] = answer_json(answer_to(r));
  j["wanted_per_s"] = optional_json(r.wanted_per_s);
  j["required"] = r.is_required;
  j["workload"] = r.workload;
  j["lock"] = r.what.lock;
  j["topology"] = r.what.topology;
  j["target"] = r.what.target;
  j["scenario"] = r.what.scenario;
  j["measures_the_harness"] = r.what.in_memory;
  j["fair"] = r.what.fair;
  j["optimistic"] = r.what.optimistic;
  j["objectives"] = json::array();
  for (const objective& o : r.objectives) j["objectives"].push_back(print_objective(o));
  j["arguments"] = r.arguments;
  j["job"] = r.job;
  j["basics"] = r.base ? basics_json(*r.base) : json();
  j["hottest_key"] = hottest_key_json(r);
  j["trace"] = r.trace ? trace_json(r, *r.trace) : json();
  add_search(r, r.search, j);
  j["unconfirmed"] = answer_json(why_unconfirmed(r));
  j["slowdown"] = slowdown_json(r.slows_down);
  j["stalls"] = stalls_json(r.stalls);
  j["server_search"] = nullptr;
  if (r.server_search) add_search(r, *r.server_search, j["server_search"]);
  j["complete"] = r.is_complete;
  j["ended_early"] = nullptr;
  if (r.ended_early) {
    j["ended_early"] = {{"why", r.ended_early->why}, {"exit_status", r.ended_early->exit_status}};
  }
  j["model"] = json::array();
  for (const comparison& c : r.model) j["model"].push_back(comparison_json(c));
  j["sweep"] = json::array();
  for (const cell& c : r.cells) j["sweep"].push_back(cell_json(c));
  j["scaling"] = json::array();
  for (const scaling& s : r.scalings) j["scaling"].push_back(scaling_json(s));
  j["plan"] = plan_json(r.plan);
  j["growth"] = growth_json(r);
  j["invalid_runs"] = r.invalid_runs;
  j["notes"] = r.notes;
  return j;
}

}  // namespace lockmark::capacity
