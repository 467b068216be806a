#include "studies/capacity/report/prometheus.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>

#include "studies/capacity/search/objective.hpp"

namespace lockmark::metrics {
namespace {

using report::json;
using report::look;

void add_step_latency(const json& step, double quantile, const label_list& own,
                      family_builder& out) {
  for (const json& entry : look(step, {"quantiles_of_last_run"})) {
    const json& value = look(entry, {"value"});
    if (report::real_of(look(entry, {"q"})) != quantile || !value.is_object()) continue;
    const bool was_granted = !report::is_true(look(value, {"at_least"}));
    out.add(own, was_granted ? report::real_of(look(value, {"s"})) : infinity);
    return;
  }
}

void add_steps(const json& steps, const char* search, double quantile, family_builder& out) {
  if (!steps.is_array()) return;
  for (std::size_t i = steps.size() - std::min(steps.size(), most_steps); i < steps.size(); ++i) {
    const json& step = steps[i];
    const label_list own{{"search", search}, {"step", fmt::format("{:03}", i + 1)}};
    out.gauge("lockmark_capacity_step_offered_per_second", "Rate that a search step offered.");
    out.add(own, report::real_of(look(step, {"rate_per_s"})));
    out.gauge("lockmark_capacity_step_granted_per_second", "Grants per second in a search step.");
    out.add(own, report::real_of(look(step, {"granted_per_s"})));
    out.gauge("lockmark_capacity_step_verdict",
              "Whether a step met the objectives: 0 passes, 1 undecided, 2 fails.");
    out.add(own, code_of(text_in(step, "verdict"), {"passes", "unclear", "fails"}));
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

// `found` is a study, or its server_search.
void add_rates(const json& found, const char* search, family_builder& out) {
  const double unknown = std::nan("");
  out.gauge("lockmark_capacity_confirmed_per_second",
            "Highest rate that was confirmed to meet the objectives, or NaN.");
  out.add({{"search", search}}, number_or(look(found, {"highest_rate_per_s", "value"}), unknown));
  out.gauge("lockmark_capacity_limit_per_second", "Estimated limit and its 95 % interval, or NaN.");
  const json& limit = look(found, {"limit_per_s"});
  out.add({{"search", search}, {"bound", "estimate"}}, number_or(look(limit, {"value"}), unknown));
  out.add({{"search", search}, {"bound", "low"}}, number_or(look(limit, {"low"}), unknown));
  out.add({{"search", search}, {"bound", "high"}},
          number_or(look(limit, {"high"}), limit.is_object() ? infinity : unknown));
}

void add_study(const json& study, const std::string& name, family_builder& out) {
  label_list subject =
      lock_labels(text_in(study, "lock"), text_in(study, "topology"), text_in(study, "scenario"));
  subject.push_back({"study", name});
  out.set_subject(std::move(subject));
  if (const json& answer = look(study, {"answer"}); answer.is_object()) {
    out.gauge("lockmark_capacity_answer",
              "Whether the lock sustains the wanted rate: 0 YES, 1 UNKNOWN, 2 NO.");
    out.add({}, code_of(text_in(answer, "verdict"), {"YES", "UNKNOWN", "NO"}));
    out.gauge("lockmark_capacity_wanted_per_second", "The wanted rate.");
    out.add({}, report::real_of(look(study, {"wanted_per_s"})));
  }
  const std::string failure = text_in(look(study, {"lock_failure"}), "type");
  out.gauge("lockmark_capacity_verdict",
            "Failure of the lock during the study: 0 none, 3 STUCK, 4 NOT HELD.");
  out.add({}, failure.empty() ? 0 : failure == "stuck" ? 3 : 4);

  out.gauge("lockmark_capacity_objective_seconds", "Latency limit of each objective.");
  std::vector<capacity::objective> goals;
  for (const json& text : look(study, {"objectives"})) {
    const auto goal = capacity::parse_objective(report::shown(text));
    if (!goal || std::ranges::count(goals, *goal) > 0) continue;
    goals.push_back(*goal);
    out.add({{"objective", report::shown(text)}}, static_cast<double>(goal->limit_ns) / 1e9);
  }
  if (goals.empty()) return;
  for (const auto& [search, found] :
       {std::pair("job", &study), std::pair("server", &look(study, {"server_search"}))}) {
    if (!found->is_object()) continue;
    // A lock that failed has no capacity to plan with.
    const json nothing;
    add_rates(failure.empty() ? *found : nothing, search, out);
    add_steps(look(*found, {"probes"}), search, goals.front().quantile, out);
  }
}

}  // namespace

void add_capacity(const json& capacity_json, family_builder& out) {
  const json& listed = look(capacity_json, {"studies"});
  const std::size_t count = listed.is_array() ? std::min(listed.size(), most_studies) : 1;
  std::map<std::string, int> uses;
  for (std::size_t i = 0; i < count; ++i) {
    const json& study = listed.is_array() ? listed[i] : capacity_json;
    // A study that has not begun does not know its topology or its client's name yet.
    const bool has_begun =
        look(study, {"started_utc"}).is_string() || look(study, {"ended_early"}).is_object();
    if (!has_begun) continue;
    std::string name = text_in(study, "name") + " on " + text_in(study, "topology");
    if (const int use = ++uses[name]; use > 1) name += fmt::format(" ({})", use);
    add_study(study, name, out);
  }
}

}  // namespace lockmark::metrics
