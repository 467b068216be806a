#include "studies/gate/report/prometheus.hpp"

#include <cmath>

#include "studies/gate/evidence/metrics.hpp"

namespace lockmark::metrics {
namespace {

using report::json;
using report::look;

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
      const bool not_granted = report::is_true(look(found, {"not_granted", side}));
      const double value = not_granted ? infinity : number_or(look(found, {side}), std::nan(""));
      out.add({{"metric", name}, {"side", side}}, in_base_units(gate::figure_of(name), value));
    }
    out.gauge("lockmark_gate_tolerated_ratio", "Worsening of a metric that the gate tolerates.");
    out.add({{"metric", name}}, report::real_of(look(found, {"tolerated"})));
    if (look(found, {"change_known"}) != false) add_change(found, name, out);
  }
}

}  // namespace lockmark::metrics
