#include "studies/gate/report/prometheus.hpp"

#include <cmath>

#include "studies/gate/evidence/metrics.hpp"
#include "studies/gate/report/outcome.hpp"

namespace lockmark::metrics {
namespace {

std::ptrdiff_t gate_code(gate::decision how, bool is_invalid = false) {
  return code_of(std::string(is_invalid ? "INVALID" : name_of(how)),
                 {"PASS", "WARNING", "INCONCLUSIVE", "INVALID", "REGRESSION"});
}

void add_change(const gate::finding& found, family_builder& out) {
  const gate::metric& metric = found.of;
  const std::string& name = metric.name;
  const double worsening = found.shown.effect;
  out.gauge("lockmark_gate_worsening_ratio",
            "Estimated worsening of a metric. A positive value is worse for every metric.");
  out.add({{"metric", name}}, worsening);

  const double least = metric.exact ? worsening : found.shown.least;
  const double most = metric.exact ? worsening : found.shown.most;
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

void add_gate(const stored::json& gate_json, family_builder& out) {
  const gate::outcome saved = gate::decode_outcome(gate_json);
  out.set_subject(
      {{"scenario", saved.job}, {"baseline", saved.baseline}, {"candidate", saved.candidate}});
  out.gauge("lockmark_gate_verdict",
            "Verdict of the gate: 0 PASS, 1 WARNING, 2 INCONCLUSIVE, 3 INVALID, 4 REGRESSION.");
  out.add({}, gate_code(saved.found.how, saved.is_invalid));
  out.gauge("lockmark_gate_pairs", "Number of pairs that the gate measured.");
  out.add({}, saved.found.pairs);
  out.gauge("lockmark_gate_violations", "Safety violations of the candidate.");
  out.add({}, saved.found.violations);
  for (const gate::finding& found : saved.found.metrics) {
    const std::string& name = found.of.name;
    out.gauge("lockmark_gate_metric_verdict",
              "Verdict of one metric, with the codes of lockmark_gate_verdict.");
    out.add({{"metric", name}}, gate_code(found.how));
    out.gauge("lockmark_gate_value", "Value of a metric on each side. Times are in seconds.");
    const auto add_value = [&](const char* side, double value, bool not_granted) {
      out.add({{"metric", name}, {"side", side}},
              not_granted ? infinity : in_base_units(gate::figure_of(name), value));
    };
    add_value("baseline", found.baseline, found.not_granted.baseline);
    add_value("candidate", found.candidate, found.not_granted.candidate);
    out.gauge("lockmark_gate_tolerated_ratio", "Worsening of a metric that the gate tolerates.");
    out.add({{"metric", name}}, found.of.tolerated);
    if (found.is_change_known) add_change(found, out);
  }
}

}  // namespace lockmark::metrics
