#include "studies/gate/report/outcome.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/base/lists.hpp"
#include "studies/gate/decision/metric_names.hpp"

namespace lockmark::gate {

verdicts::ledger ledger_of(decision how, std::uint64_t pairs, const std::string& why) {
  using verdicts::kind;
  verdicts::ledger found;
  found.prove(kind::completed, 1);
  if (how == decision::regression) {
    found.refute(kind::no_regression, why);
  } else if (how == decision::inconclusive) {
    found.leave_open(kind::no_regression, why);
  } else {
    found.prove(kind::no_regression, pairs);
  }
  if (how == decision::warning) found.refute(kind::advisory, why, "warning");
  return found;
}

verdicts::ledger ledger_of(const outcome& o) {
  const conclusion& c = o.found;
  const std::string why = c.reasons.empty() ? "" : c.reasons.front();
  const bool warns = o.only_warns && c.how == decision::regression;
  verdicts::ledger found = ledger_of(warns ? decision::warning : c.how, c.pairs, why);
  if (c.violations > 0) found.refute(verdicts::kind::exclusion, why);
  if (o.is_invalid) found.refute(verdicts::kind::load_delivered, why);
  found.add(o.checks);
  return found;
}

verdicts::verdict verdict_of_metric(const finding& f, bool only_warns) {
  const bool warns = only_warns && f.how == decision::regression;
  return verdicts::conclude(ledger_of(warns ? decision::warning : f.how, f.pairs, f.why));
}

decision decision_of(const outcome& o, const verdicts::verdict& v) {
  if (v.is() == verdicts::grade::fail) return decision::regression;
  if (v.exit_status() != 0) return decision::inconclusive;
  return o.found.how == decision::pass ? decision::pass : decision::warning;
}

std::string unresolved_text(const outcome& o) {
  if (decision_of(o, verdicts::conclude(ledger_of(o))) != decision::pass) return "";
  std::vector<std::string> sizes;
  for (const finding& f : o.found.metrics) {
    const assessment& a = f.shown;
    // A pooled metric has no detectable size.
    const double worsening = f.of.is_pooled() ? a.most : std::max(a.blind_spot, a.most);
    if (f.of.exact || a.most - a.least <= f.of.tolerated || worsening <= f.of.tolerated) continue;
    const double percent = 100 * std::abs(change_of(f.of, worsening));
    const std::string size = std::isfinite(worsening) && f.is_change_known
                                 ? fmt::format("up to {:.{}f} %", percent, percent < 9.5 ? 1 : 0)
                                 : "any size";
    sizes.push_back(size + " in " + label_of(f.of.name));
  }
  if (sizes.empty()) return "";
  const bool has_tail = std::ranges::any_of(
      o.found.metrics, [](const finding& f) { return f.of.name.ends_with("_p99"); });
  return "A slowdown could have been missed: " + joined(sizes) +
         (has_tail ? "." : ". No p99 was compared.");
}

std::string missed_text(const outcome& o) {
  if (o.found.how != decision::pass || o.found.rounds == 0) return "";
  if (verdicts::conclude(ledger_of(o)).exit_status() != 0) return "";
  const auto share = [](double part) { return fmt::format("{:.0f} %", std::ceil(100 * part)); };
  std::vector<std::string> cases;
  double of_processes = 0;
  bool has_tail = false;
  for (const finding& f : o.found.metrics) {
    if (!f.missed) continue;
    const bool is_tail = f.of.summary == summary_kind::pooled_tail;
    has_tail = has_tail || is_tail;
    of_processes = std::max(of_processes, f.missed->share_of_processes);
    cases.push_back(fmt::format("{} by {:.1f} in fewer than {} of the blocks",
                                is_tail ? "multiplies p99" : "divides TPS", f.missed->factor,
                                share(f.missed->share_of_blocks)));
  }
  if (cases.empty()) {
    return std::ranges::all_of(o.found.metrics, [](const finding& f) { return f.of.exact; })
               ? "Only counts were compared, so any slowdown could have been missed."
               : "Only the typical pair was compared, so a slowdown in fewer than half of the "
                 "blocks could have been missed.";
  }
  return fmt::format(
      "A slowdown could have been missed if it {}, or affects fewer than {} of the process starts. "
      "{}",
      joined(cases, {}, ", or "), share(of_processes),
      has_tail ? "A p99 does not show delays in fewer than 1 % of the attempts."
               : "No p99 was compared, so delays in fewer than half of the attempts may not show.");
}

report::provenance provenance_of(const outcome& o) {
  report::provenance p =
      report::provenance_of_section(stored::decode<stored::provenance_section>(o.provenance));
  p.started_utc = o.started_utc;
  return p;
}

}  // namespace lockmark::gate
