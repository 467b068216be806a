#include "harness/gate/outcome.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <memory>

#include "harness/base/lists.hpp"
#include "harness/gate/metrics.hpp"
#include "harness/report/record.hpp"
#include "harness/report/sheet/sheet.hpp"

namespace lockmark::gate {

namespace {

using report::text_role;
using report::tone;

// The change of the figure itself, not of its worsening: "+12.3 %".
std::string change_text(const metric& m, double worsening) {
  const double change = m.higher_is_better ? 1 / (1 + worsening) - 1 : worsening;
  return fmt::format("{:+.1f} %", 100 * change);
}

// "n/a (1 pair)", "n/a (1 stored run)": of what there is too little.
std::string too_few(const conclusion& c) {
  const bool of_stored = c.stored > 0 && c.stored < c.pairs;
  const std::size_t n = of_stored ? c.stored : c.pairs;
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
  if (has_bounds(f.shown)) return range_text(f.of, f.shown);
  if (f.shown.least > -1) return change_text(f.of, f.shown.least) + " or worse";
  if (std::isfinite(f.shown.most)) return change_text(f.of, f.shown.most) + " or better";
  return too_few(c);
}

std::string blind_spot_text(const finding& f, const conclusion& c) {
  if (!std::isfinite(f.shown.blind_spot)) return f.shown.least > -1 ? "n/a" : too_few(c);
  return fmt::format("{:.1f} %", 100 * f.shown.blind_spot);
}

tone tone_of(decision d) {
  return d == decision::pass ? tone::good : d == decision::regression ? tone::bad : tone::doubtful;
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
  return fmt::format("{} in {:.0f} s, seed {}", measured, o.took_s, o.seed);
}

std::string control_text(const outcome& o) {
  if (!o.found.control) return "not measured";
  const metric control{"control", true};
  const assessment& a = *o.found.control;
  return fmt::format("{} ({})", change_text(control, a.effect),
                     has_bounds(a) ? range_text(control, a) : "no confidence interval");
}

report::sheet_table findings_table(const conclusion& c) {
  report::sheet_table table{"",
                            {{"", "metric", false},
                             {"", "baseline"},
                             {"", "candidate"},
                             {"", "change"},
                             {"", "95 % interval", false},
                             {"", "detectable"},
                             {"", "verdict", false}}};
  for (const finding& f : c.metrics) {
    const std::string verdict(name_of(f.how));
    table.rows.push_back({{f.of.name},
                          {value_text(f.of.name, f.baseline)},
                          {value_text(f.of.name, f.candidate)},
                          {change_text(f.of, f.shown.effect)},
                          {bounds_text(f, c)},
                          {blind_spot_text(f, c)},
                          {verdict, tone_of(f.how), f.how == decision::pass ? "" : verdict}});
  }
  return table;
}

void add_verdict(const outcome& o, report::sheet& to) {
  const std::string headline = fmt::format("gate {}: {}", o.job, verdict_of(o));
  to.verdict = o.only_warns ? tone::doubtful : tone_of(o.found.how);
  const char* const sign = to.verdict == tone::good  ? "✅"
                           : to.verdict == tone::bad ? "❌"
                                                     : "⚠️";
  to.title = "Regression gate";
  to.markdown_title = fmt::format("{} lockmark {}", sign, headline);
  to.is_comment = true;
  to.starts_with_conclusion = true;
  if (to.made_for != report::medium::markdown) {
    to.conclusion.add({headline, text_role::headline, tone_of(o.found.how)});
  }
  for (const std::string& reason : o.found.reasons) {
    to.conclusion.add({reason, text_role::item, tone::plain, 2});
  }
  const text_role of_notes =
      to.made_for == report::medium::terminal ? text_role::paragraph : text_role::item;
  for (const std::string& note : o.found.notes) {
    to.conclusion.add({"note: " + note, of_notes, tone::plain, 2});
  }
}

void fill_outcome(const outcome& o, report::sheet& to) {
  const bool is_terminal = to.made_for == report::medium::terminal;
  add_verdict(o, to);
  to.method = {"baseline: " + o.baseline, "candidate: " + o.candidate};
  if (is_terminal) {
    to.method.push_back(pairs_text(o) + "; in-memory control lock " + control_text(o));
  }
  to.add_method(report::provenance_lines(provenance_of(o)));
  if (!o.found.metrics.empty()) to.add_section().add_table(findings_table(o.found));
  if (is_terminal) return;
  report::sheet_section& how =
      to.add_section("How this was measured", to.made_for == report::medium::markdown);
  how.add({fmt::format("Measured {}. Change in the in-memory control lock: {}.", pairs_text(o),
                       control_text(o))});
  how.add(
      {"The change column compares the candidate with the baseline, using the Hodges-Lehmann "
       "estimate over all pairs. A regression of the size in the detectable column would pass "
       "the gate at most 5 % of the time."});
}

report::test_case case_for(const outcome& o, const std::string& name, decision how,
                           const std::string& why) {
  using outcome_of_case = report::test_case::outcome;
  report::test_case c;
  c.scenario = fmt::format("gate {}", o.job);
  c.name = name;
  c.properties = {
      {"baseline", o.baseline}, {"candidate", o.candidate}, {"seed", fmt::format("{}", o.seed)}};
  report::add_provenance(provenance_of(o), c);
  if (how == decision::pass) return c;
  const bool fails = how == decision::regression && !o.only_warns;
  c.how = fails ? outcome_of_case::failed : outcome_of_case::skipped;
  c.type = fails ? "regression" : how == decision::inconclusive ? "inconclusive" : "warning";
  c.message = why;
  return c;
}

}  // namespace

int exit_status(const outcome& o) {
  if (o.found.how == decision::inconclusive) return 3;
  return o.found.how == decision::regression && !o.only_warns ? 1 : 0;
}

std::string verdict_of(const outcome& o) {
  if (o.only_warns && o.found.how == decision::regression) return "WARNING";
  return std::string(name_of(o.found.how));
}

report::provenance provenance_of(const outcome& o) {
  report::provenance p = report::provenance_of_section(o.provenance);
  p.started_utc = o.started_utc;
  return p;
}

report::output output_of(const outcome& o) {
  const auto shared = std::make_shared<const outcome>(o);
  const auto document = [shared] {
    return shared->saved_json.empty() ? report::json_document(outcome_json(*shared))
                                      : shared->saved_json;
  };
  report::output result{.fill = [shared](report::sheet& to) { fill_outcome(*shared, to); },
                        .json = document,
                        .csv = [shared] { return outcome_csv(*shared); }};
  for (const finding& f : o.found.metrics) {
    result.cases.push_back(case_for(o, f.of.name, f.how, f.why));
  }
  report::test_case whole = case_for(o, "session", o.found.how, joined(o.found.reasons, {}, "; "));
  whole.seconds = o.took_s;
  whole.report = report::render(result, "text");
  result.cases.push_back(std::move(whole));
  return result;
}

}  // namespace lockmark::gate
