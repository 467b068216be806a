#include "studies/capacity/report/prometheus.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <string_view>
#include <utility>

#include "studies/capacity/search/objective.hpp"
#include "studies/gate/evidence/metrics.hpp"
#include "harness/report/formats.hpp"

namespace lockmark::metrics {
namespace {

using report::json;
using report::look;

constexpr double infinity = std::numeric_limits<double>::infinity();

std::string text_in(const json& object, const char* field) {
  return report::shown(look(object, {field}), "");
}

double number_or(const json& value, double if_null) {
  return value.is_number() ? value.get<double>() : if_null;
}

// The position of `word` in `words`.
std::ptrdiff_t code_of(const std::string& word, std::initializer_list<std::string_view> words) {
  return std::ranges::find(words, word) - words.begin();
}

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
              "Whether a step met the objectives: 0 passes, 1 unclear, 2 fails.");
    out.add(own, code_of(text_in(step, "verdict"), {"passes", "unclear", "fails"}));
    out.gauge("lockmark_capacity_step_latency_seconds",
              "Response time in a search step: the median, and the percentile of the first "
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

std::ptrdiff_t gate_code(const std::string& verdict) {
  return code_of(verdict, {"PASS", "WARNING", "INCONCLUSIVE", "INVALID", "REGRESSION"});
}

void add_change(const json& found, const std::string& name, family_builder& out) {
  const gate::metric metric{name, report::is_true(look(found, {"higher_is_better"}))};
  const json& assessment = look(found, {"assessment"});
  const double worsening = number_or(look(assessment, {"worsening"}), infinity);
  out.gauge("lockmark_gate_worsening_ratio",
            "Estimated worsening of a metric. A positive value is worse for every metric.");
  out.add({{"metric", name}}, worsening);

  const bool is_exact = report::is_true(look(found, {"exact"}));
  const double least = is_exact ? worsening : number_or(look(assessment, {"least"}), -1);
  const double most = is_exact ? worsening : number_or(look(assessment, {"most"}), infinity);
  const double open_end = metric.higher_is_better ? -infinity : infinity;
  const double best = least > -1 ? gate::change_of(metric, least) : -open_end;
  const double worst = std::isfinite(most) ? gate::change_of(metric, most) : open_end;
  out.gauge("lockmark_gate_change_ratio",
            "Change from the baseline to the candidate and its 95 % interval. 0.12 means +12 %.");
  out.add({{"metric", name}, {"bound", "estimate"}}, gate::change_of(metric, worsening));
  out.add({{"metric", name}, {"bound", "low"}}, std::min(best, worst));
  out.add({{"metric", name}, {"bound", "high"}}, std::max(best, worst));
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

void add_gate(const json& gate_json, family_builder& out) {
  out.set_subject({{"scenario", text_in(gate_json, "job")},
                   {"baseline", text_in(gate_json, "baseline")},
                   {"candidate", text_in(gate_json, "candidate")}});
  out.gauge("lockmark_gate_verdict",
            "Verdict of the gate: 0 PASS, 1 WARNING, 2 INCONCLUSIVE, 3 INVALID, 4 REGRESSION.");
  const bool is_invalid = report::is_true(look(gate_json, {"invalid"}));
  out.add({}, gate_code(is_invalid ? "INVALID" : text_in(gate_json, "verdict")));
  out.gauge("lockmark_gate_pairs", "Number of pairs that the gate measured.");
  out.add({}, report::count_of(look(gate_json, {"pairs"})));
  out.gauge("lockmark_gate_violations", "Safety violations of the candidate.");
  out.add({}, report::count_of(look(gate_json, {"violations"})));
  for (const json& found : look(gate_json, {"metrics"})) {
    const std::string name = text_in(found, "name");
    out.gauge("lockmark_gate_metric_verdict",
              "Verdict of one metric, with the codes of lockmark_gate_verdict.");
    out.add({{"metric", name}}, gate_code(text_in(found, "verdict")));
    out.gauge("lockmark_gate_value", "Value of a metric on each side. Times are in seconds.");
    for (const char* side : {"baseline", "candidate"}) {
      const double value = number_or(look(found, {side}), std::nan(""));
      out.add({{"metric", name}, {"side", side}}, in_base_units(gate::figure_of(name), value));
    }
    out.gauge("lockmark_gate_tolerated_ratio", "Worsening of a metric that the gate tolerates.");
    out.add({{"metric", name}}, report::real_of(look(found, {"tolerated"})));
    if (look(found, {"change_known"}) != false) add_change(found, name, out);
  }
}

}  // namespace lockmark::metrics
