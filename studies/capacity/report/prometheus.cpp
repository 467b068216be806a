#include "studies/capacity/report/prometheus.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>

#include "studies/capacity/report/saved_study.hpp"
#include "studies/capacity/search/objective.hpp"

namespace lockmark::metrics {
namespace {

using capacity::saved_search;
using capacity::saved_step;
using capacity::saved_study;

void add_step_latency(const saved_step& step, double quantile, const label_list& own,
                      family_builder& out) {
  for (const capacity::saved_percentile& entry : step.quantiles_of_last_run) {
    if (entry.q != quantile || !entry.value.s) continue;
    return out.add(own, entry.value.at_least ? infinity : *entry.value.s);
  }
}

void add_steps(const std::vector<saved_step>& steps, const char* search, double quantile,
               family_builder& out) {
  for (std::size_t i = steps.size() - std::min(steps.size(), most_steps); i < steps.size(); ++i) {
    const saved_step& step = steps[i];
    const label_list own{{"search", search}, {"step", fmt::format("{:03}", i + 1)}};
    out.gauge("lockmark_capacity_step_offered_per_second", "Rate that a search step offered.");
    out.add(own, step.rate_per_s.value_or(0));
    out.gauge("lockmark_capacity_step_granted_per_second", "Grants per second in a search step.");
    out.add(own, step.granted_per_s.value_or(0));
    out.gauge("lockmark_capacity_step_verdict",
              "Whether a step met the objectives: 0 passes, 1 undecided, 2 fails.");
    out.add(own, code_of(step.verdict, {"passes", "unclear", "fails"}));
    out.gauge("lockmark_capacity_step_latency_seconds",
              "Latency in a search step: the median, and the percentile of the first "
              "objective.");
    for (const auto& [name, q] : {std::pair("objective", quantile), std::pair("median", 0.5)}) {
      label_list with_percentile = own;
      with_percentile.push_back({"percentile", name});
      add_step_latency(step, q, with_percentile, out);
    }
  }
}

void add_rates(const saved_search& found, const char* search, family_builder& out) {
  const double unknown = std::nan("");
  out.gauge("lockmark_capacity_confirmed_per_second",
            "Highest rate that was confirmed to meet the objectives, or NaN.");
  out.add({{"search", search}}, found.confirmed_per_s().value_or(unknown));
  out.gauge("lockmark_capacity_limit_per_second", "Estimated limit and its 95 % interval, or NaN.");
  const capacity::saved_figure& limit = found.limit_per_s;
  out.add({{"search", search}, {"bound", "estimate"}}, limit.value.value_or(unknown));
  out.add({{"search", search}, {"bound", "low"}}, limit.low.value_or(unknown));
  out.add({{"search", search}, {"bound", "high"}},
          limit.high.value_or(limit.value ? infinity : unknown));
}

void add_server_cost(const saved_study& study, family_builder& out) {
  const auto cost = capacity::line_named(study.plan, capacity::cost_line_name).known;
  const double unknown = std::nan("");
  out.gauge("lockmark_capacity_server_cpu_seconds_per_cycle",
            "CPU time of the servers per cycle at full load, or NaN.");
  out.add({}, cost.server_cpu_ns_per_cycle.value_or(unknown) / 1e9);
  out.gauge("lockmark_capacity_full_load_per_second",
            "Rate at which that CPU time was measured, or NaN.");
  out.add({}, cost.cycles_per_s.value_or(unknown));
}

void add_study(const saved_study& study, const std::string& name, family_builder& out) {
  label_list subject = lock_labels(study.lock, study.topology, study.scenario);
  subject.push_back({"study", name});
  out.set_subject(std::move(subject));
  if (study.has_question()) {
    out.gauge("lockmark_capacity_answer",
              "Whether the lock sustains the wanted rate: 0 YES, 1 UNKNOWN, 2 NO.");
    out.add({}, code_of(study.answer.verdict, {"YES", "UNKNOWN", "NO"}));
    out.gauge("lockmark_capacity_wanted_per_second", "The wanted rate.");
    out.add({}, study.wanted_per_s.value_or(0));
  }
  add_server_cost(study, out);
  const std::string& failure = study.lock_failure.type;
  out.gauge("lockmark_capacity_verdict",
            "Failure of the lock during the study: 0 none, 3 STUCK, 4 NOT HELD.");
  out.add({}, failure.empty() ? 0 : failure == "stuck" ? 3 : 4);

  out.gauge("lockmark_capacity_objective_seconds", "Latency limit of each objective.");
  std::vector<capacity::objective> goals;
  for (const std::string& text : study.objectives) {
    const auto goal = capacity::parse_objective(text);
    if (!goal || std::ranges::count(goals, *goal) > 0) continue;
    goals.push_back(*goal);
    out.add({{"objective", text}}, goal->limit_s());
  }
  if (goals.empty()) return;
  const auto add_search = [&](const saved_search& found, const char* search) {
    // A lock that failed has no capacity to plan with.
    add_rates(failure.empty() ? found : saved_search{}, search, out);
    add_steps(found.probes, search, goals.front().quantile, out);
  };
  add_search(study, "job");
  if (study.server_search) add_search(*study.server_search, "server");
}

}  // namespace

void add_capacity(const stored::json& capacity_json, family_builder& out) {
  const stored::json& listed = stored::member_of(capacity_json, "studies");
  const std::size_t count = listed.is_array() ? std::min(listed.size(), most_studies) : 1;
  std::map<std::string, int> uses;
  for (std::size_t i = 0; i < count; ++i) {
    const saved_study study = capacity::load_study(listed.is_array() ? listed[i] : capacity_json);
    // A study that has not begun does not know its topology or its client's name yet.
    if (study.origin.started_utc.empty() && !study.ended_early) continue;
    std::string name = study.name + " on " + study.topology;
    if (const int use = ++uses[name]; use > 1) name += fmt::format(" ({})", use);
    add_study(study, name, out);
  }
}

}  // namespace lockmark::metrics
