#include "studies/gate/report/outcome.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <memory>

#include "harness/base/lists.hpp"
#include "harness/report/record.hpp"
#include "harness/report/sheet/sheet.hpp"
#include "harness/report/verdict_view.hpp"
#include "studies/gate/evidence/metrics.hpp"

namespace lockmark::gate {

namespace {

using report::text_role;
using report::tone;

// The change of the figure itself, not of its worsening: "+12.3 %".
std::string change_text(const metric& m, double worsening) {
  return fmt::format("{:+.1f} %", 100 * change_of(m, worsening));
}

// "n/a (1 pair)", "n/a (1 stored run)": of what there is too little.
std::string too_few(const conclusion& c) {
  const bool of_stored = c.stored > 0 && c.stored < c.pairs;
  const std::size_t n = of_stored ? c.stored : c.pairs;
  if (n >= first_rounds * most_pairs_in_round) return "n/a";
  const auto* const what = of_stored ? "stored run" : c.stored > 0 ? "run" : "pair";
  return fmt::format("n/a ({} {}{})", n, what, n == 1 ? "" : "s");
}

bool has_bounds(const assessment& a) {
  return std::isfinite(a.most) && a.least > -1;
}

// "-0.3 % .. +1.2 %"; both bounds are finite, or neither is.
std::string range_text(const metric& m, const assessment& a) {
  const std::string least = change_text(m, a.least), most = change_text(m, a.most);
  return m.higher_is_better ? fmt::format("{} .. {}", most, least)
                            : fmt::format("{} .. {}", least, most);
}

std::string bounds_text(const finding& f, const conclusion& c) {
  if (f.of.exact) return "exact";
  if (!f.is_change_known) return "n/a";
  if (has_bounds(f.shown)) return range_text(f.of, f.shown);
  if (f.shown.least > -1) return change_text(f.of, f.shown.least) + " or worse";
  if (std::isfinite(f.shown.most)) return change_text(f.of, f.shown.most) + " or better";
  return too_few(c);
}

std::string blind_spot_text(const finding& f, const conclusion& c) {
  if (f.missed) return f.how == decision::pass ? "see above" : "n/a";
  if (!std::isfinite(f.shown.blind_spot)) return f.shown.least > -1 ? "n/a" : too_few(c);
  return fmt::format("{:.1f} %", 100 * std::abs(change_of(f.of, f.shown.blind_spot)));
}

// The medians of the two sides need not come from the same pair. Empty if their ratio matches the
// change in every row.
std::string medians_text(const conclusion& c) {
  std::vector<std::string> ratios;
  for (const finding& f : c.metrics) {
    const double of_medians = f.candidate / f.baseline - 1;
    if (f.is_change_known && std::abs(of_medians - change_of(f.of, f.shown.effect)) > 0.005) {
      ratios.push_back(fmt::format("{} {:+.1f} %", f.of.name, 100 * of_medians));
    }
  }
  if (ratios.empty()) return "";
  return fmt::format(
      "The baseline and candidate columns are medians of all blocks, except for the pooled "
      "metrics. The change compares the blocks {}, so it can differ from the ratio of those "
      "medians ({}).",
      c.stored > 0 ? "with each stored run" : "within each pair to cancel drift", joined(ratios));
}

// Both sides in one text, if they differ.
std::string of_both(const outcome& o, std::string side_identity::* member) {
  const std::string from = o.baseline_identity.value_or(side_identity{}).*member;
  const std::string to = o.candidate_identity.value_or(side_identity{}).*member;
  if (from == to) return to.empty() ? "" : to + " (both sides)";
  return fmt::format("{} (baseline), {} (candidate)", from.empty() ? "unknown" : from,
                     to.empty() ? "unknown" : to);
}

std::vector<std::string> origin_lines(const outcome& o) {
  report::provenance p = provenance_of(o);
  if (!o.baseline_identity || !o.candidate_identity) return report::provenance_lines(p);
  p.server_version = of_both(o, &side_identity::server_version);
  p.client_version = of_both(o, &side_identity::client_version);
  std::vector<std::string> lines = report::provenance_lines(p);
  lines.push_back("baseline fingerprint: " + identity_text(*o.baseline_identity));
  lines.push_back("candidate fingerprint: " + identity_text(*o.candidate_identity));
  return lines;
}

tone tone_of_decision(decision how) {
  return report::tone_of(verdicts::conclude(ledger_of(how, 1, "")));
}

verdicts::verdict verdict_of_metric(const finding& f, bool only_warns) {
  const bool warns = only_warns && f.how == decision::regression;
  return verdicts::conclude(ledger_of(warns ? decision::warning : f.how, f.pairs, f.why));
}

std::vector<report::sheet_cell> error_row(const outcome& o) {
  using verdicts::state;
  const verdicts::ledger of_rate =
      o.checks.where([](const auto& one) { return one.subject == "error_rate"; });
  const decision how = of_rate.has(verdicts::kind::no_regression, state::refuted)
                           ? decision::regression
                       : of_rate.all().empty() ? decision::pass
                                               : decision::inconclusive;
  const auto rate = [](const error_count& side) {
    return report::sheet_cell{fmt::format("{:.3g} %", 100 * side.rate())};
  };
  const tone shade = tone_of_decision(how);
  return {
      {"error_rate"}, rate(o.baseline_errors),           rate(o.candidate_errors), {"n/a"}, {"n/a"},
      {"n/a"},        {std::string(name_of(how)), shade}};
}

std::vector<report::sheet_cell> resource_row(const resource_comparison& r) {
  return {{"peak_" + r.name},
          {fmt::to_string(r.baseline.peak)},
          {fmt::to_string(r.candidate.peak)},
          {fmt::format("{:+}", r.candidate.peak - r.baseline.peak)},
          {"n/a"},
          {"n/a"},
          {std::string(name_of(r.how)), tone_of_decision(r.how)}};
}

// "10 pairs in 75 s, seed 7", "10 runs against 12 stored runs in 40 s, seed 7"
std::string pairs_text(const outcome& o) {
  const conclusion& c = o.found;
  const auto counted = [](std::size_t n, std::string_view what) {
    return fmt::format("{} {}{}", n, what, n == 1 ? "" : "s");
  };
  const std::string measured = c.stored > 0 ? fmt::format("{} against {}", counted(c.pairs, "run"),
                                                          counted(c.stored, "stored run"))
                                            : counted(c.pairs, "pair");
  const std::string rounds =
      c.rounds > 0 && c.rounds != c.pairs ? fmt::format(" ({})", counted(c.rounds, "round")) : "";
  return fmt::format("{}{} in {:.0f} s, seed {}", measured, rounds, o.took_s, o.seed);
}

std::string control_text(const outcome& o) {
  if (!o.found.control) return "not measured";
  const metric control{"control", true};
  const assessment& a = *o.found.control;
  return fmt::format("{} ({})", change_text(control, a.effect),
                     has_bounds(a) ? range_text(control, a) : "no confidence interval");
}

report::sheet_table findings_table(const outcome& o) {
  const conclusion& c = o.found;
  report::sheet_table table{"",
                            {{"", "metric", false},
                             {"", "baseline"},
                             {"", "candidate"},
                             {"", "change"},
                             {"", "95 % interval", false},
                             {"", "detectable"},
                             {"", "verdict", false}}};
  for (const finding& f : c.metrics) {
    const std::string verdict(f.is_cut_short ? "stopped early" : name_of(f.how));
    table.rows.push_back({{f.of.name},
                          {value_text(f.of.name, f.baseline)},
                          {value_text(f.of.name, f.candidate)},
                          {f.is_change_known ? change_text(f.of, f.shown.effect) : "n/a"},
                          {bounds_text(f, c)},
                          {blind_spot_text(f, c)},
                          {verdict, report::tone_of(verdict_of_metric(f, o.only_warns)),
                           f.how == decision::pass ? "" : verdict}});
  }
  if (o.baseline_errors.failed + o.candidate_errors.failed > 0) table.rows.push_back(error_row(o));
  for (const resource_comparison& resource : o.resources) {
    if (resource.baseline.peak + resource.candidate.peak > 0)
      table.rows.push_back(resource_row(resource));
  }
  return table;
}

void add_headline_and_reasons(const outcome& o, report::sheet& to) {
  const verdicts::verdict& v = to.verdict;
  std::string word = verdict_of(o, v);
  if (word == "PASS") word = v.word();
  if (word == "REGRESSION" && v.word() != word) word += fmt::format(" ({})", v.word());
  if (word == "INCONCLUSIVE" && o.is_invalid) word = "INVALID";
  const std::string headline = fmt::format("gate {}: {}", o.job, word);
  const tone shade = report::tone_of(v);
  const char* const sign = v.is_green() ? "✅" : shade == tone::bad ? "❌" : "⚠️";
  to.has_headline = to.lists_findings = true;
  to.title = "Regression gate";
  to.markdown_title = fmt::format("{} lockmark {}", sign, headline);
  to.is_comment = true;
  to.starts_with_conclusion = true;
  if (to.made_for != report::medium::markdown) {
    to.conclusion.add({headline, text_role::headline, shade});
  }
  for (const std::string& reason : o.found.reasons) {
    to.conclusion.add({reason, text_role::item, tone::plain, 2});
  }
  for (const std::string& change : o.changes) {
    to.conclusion.add({"what changed: " + change, text_role::item, tone::plain, 2});
  }
  const text_role of_notes =
      to.made_for == report::medium::terminal ? text_role::paragraph : text_role::item;
  if (const std::string missed = missed_text(o); !missed.empty()) {
    to.conclusion.add({missed, of_notes, tone::plain, 2});
  }
  for (const std::string& note : o.found.notes) {
    to.conclusion.add({"note: " + note, of_notes, tone::plain, 2});
  }
}

void fill_outcome(const outcome& o, report::sheet& to) {
  const bool is_terminal = to.made_for == report::medium::terminal;
  add_headline_and_reasons(o, to);
  to.method = {"baseline: " + o.baseline, "candidate: " + o.candidate};
  if (is_terminal) {
    to.method.push_back(pairs_text(o) + "; in-memory control lock " + control_text(o));
  }
  to.add_method(origin_lines(o));
  if (!o.found.metrics.empty()) {
    report::sheet_section& section = to.add_section();
    section.add_table(findings_table(o));
    const std::string medians = medians_text(o.found);
    if (!medians.empty()) section.add({medians, text_role::note});
  }
  if (is_terminal) return;
  report::sheet_section& how =
      to.add_section("How this was measured", to.made_for == report::medium::markdown);
  how.add({fmt::format("Measured {}. Change in the in-memory control lock: {}.", pairs_text(o),
                       control_text(o))});
  how.add(
      {"The change column compares the candidate with the baseline, using the Hodges-Lehmann "
       "estimate over all rounds of pairs. Pooled and total metrics combine all blocks of a side. "
       "A regression of the size in the detectable column would pass "
       "the gate at most 5 % of the time."});
}

report::test_case case_for(const outcome& o, const std::string& name, const verdicts::verdict& v,
                           const std::string& why) {
  report::test_case c;
  c.scenario = fmt::format("gate {}", o.job);
  c.name = name;
  c.properties = {
      {"baseline", o.baseline}, {"candidate", o.candidate}, {"seed", fmt::format("{}", o.seed)}};
  report::add_provenance(provenance_of(o), c);
  for (const auto& [field, value] : identity_fields(o)) {
    if (value.is_null()) continue;
    c.properties.emplace_back(field, value.is_string() ? value.get<std::string>() : value.dump());
  }
  report::set_result(c, v, why);
  if (v.is() == verdicts::grade::fail) c.type = "regression";
  return c;
}

}  // namespace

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

std::string verdict_of(const outcome& o, const verdicts::verdict& v) {
  if (v.is() == verdicts::grade::fail) return "REGRESSION";
  if (v.exit_status() != 0) return "INCONCLUSIVE";
  return o.found.how == decision::pass ? "PASS" : "WARNING";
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
                                is_tail ? "multiplies p99" : "divides throughput", f.missed->factor,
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
  report::provenance p = report::provenance_of_section(o.provenance);
  p.started_utc = o.started_utc;
  return p;
}

report::output output_of(const outcome& o) {
  const auto shared = std::make_shared<const outcome>(o);
  const auto document = [shared](const verdicts::verdict& v) {
    return shared->saved_json.empty() ? report::json_document(outcome_json(*shared, v), v)
                                      : shared->saved_json;
  };
  report::output result{
      .fill = [shared](report::sheet& to) { fill_outcome(*shared, to); },
      .json = document,
      .csv = [shared](const verdicts::verdict& v) { return outcome_csv(*shared, v); },
      .obligations = ledger_of(o)};
  for (const finding& f : o.found.metrics) {
    result.cases.push_back(case_for(o, f.of.name, verdict_of_metric(f, o.only_warns), f.why));
  }
  report::test_case whole = case_for(o, "session", verdicts::conclude(result.obligations),
                                     joined(o.found.reasons, {}, "; "));
  whole.seconds = o.took_s;
  whole.report = report::render(result, "text");
  result.cases.push_back(std::move(whole));
  return result;
}

}  // namespace lockmark::gate
