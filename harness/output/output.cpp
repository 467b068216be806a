#include "harness/output/output.hpp"

#include <algorithm>

#include "harness/base/errors.hpp"
#include "harness/output/junit/junit.hpp"
#include "harness/output/sheet/selection.hpp"
#include "harness/output/verdict_view.hpp"

namespace lockmark::report {
namespace {

constexpr std::size_t most_extra_findings = 3;

void add_missing_limits(sheet& to) {
  const std::set<std::string> stated = stated_ids(to);
  for (const auto& limit : to.verdict.obligations().only({verdicts::kind::limit}).all()) {
    if (stated.contains(result_id_of(limit))) continue;
    to.conclusion.add({verdicts::sentence_of(limit), text_role::line}, {.id = id_of(limit)});
  }
}

void add_headline(sheet& to) {
  const verdicts::verdict& v = to.verdict;
  sheet_section lines;
  lines.add({v.word(to.in), text_role::headline}, {medium::html});
  lines.add({v.explanation(to.in)}, {medium::html});
  lines.add({.text = v.answer(to.in), .shade = tone_of(v), .emphasis = v.word(to.in)},
            {medium::summary | medium::text | medium::markdown});
  to.conclusion.blocks.insert(to.conclusion.blocks.begin(), lines.blocks.begin(),
                              lines.blocks.end());
  to.conclusion.cover({v.reason(to.in)});
}

void add_missing_findings(sheet& to) {
  const std::set<std::string> stated = stated_ids(to);
  std::set<std::string> reasons;
  std::size_t added = 0;
  for (const verdicts::obligation& o : to.verdict.findings()) {
    const std::string why = text_of(o.why);
    if (stated.contains(id_of(o)) || (!why.empty() && !reasons.insert(why).second)) continue;
    to.conclusion.add({"note: " + verdicts::sentence_of(o, to.in), text_role::line},
                      {.id = id_of(o)});
    if (++added == most_extra_findings) return;
  }
}

}  // namespace

std::vector<test_case> junit_cases(const output& result) {
  const verdicts::verdict v = verdicts::conclude(result.obligations);
  std::vector<test_case> cases = result.cases;
  if (v.is_green()) return cases;
  test_case whole;
  whole.scenario = result.command;
  whole.name = result.command.empty() ? "lockmark" : "lockmark " + result.command;
  set_result(whole, v);
  // An undecided case may be skipped, which does not show an error of the command.
  const auto shows_it = [&whole](const test_case& c) {
    return c.grade <= whole.grade && (c.how == whole.how || c.how != test_case::outcome::skipped);
  };
  if (std::ranges::none_of(cases, shows_it)) cases.push_back(std::move(whole));
  return cases;
}

std::string id_of(const verdicts::obligation& o) {
  return verdicts::sentence_of(o);
}

std::string result_id_of(const verdicts::obligation& limit) {
  const std::string result = text_of(limit.why);
  return result.empty() ? "" : "result: " + result;
}

void add_verdict(sheet& to) {
  if (stated_ids(to).contains(headline_id)) {
    if (to.lists_findings) add_missing_findings(to);
  } else if (!to.verdict.is_green()) {
    add_headline(to);
  }
  add_missing_limits(to);
}

sheet filled_sheet(const output& result, medium shown) {
  sheet s{.verdict = verdicts::conclude(result.obligations)};
  result.fill(s);
  keep_only(shown, s);
  add_verdict(s);
  return s;
}

std::string render(const output& result, std::string_view format, const terminal& on) {
  const auto v = [&result] { return verdicts::conclude(result.obligations); };
  if (format == "json") return result.json(v());
  if (format == "csv") return result.csv(v());
  if (format == "junit") return junit_xml(junit_cases(result));
  if (format == "md") return sheet_markdown(filled_sheet(result, medium::markdown));
  if (format == "html") return sheet_html(filled_sheet(result, medium::html));
  if (format == "text") {
    return on.is_brief ? sheet_summary(filled_sheet(result, medium::summary), on.width, on.look)
                       : sheet_terminal(filled_sheet(result, medium::text), on.width, on.look);
  }
  throw usage_error("unknown format {}; use text, md, html, json, csv or junit", format);
}

}  // namespace lockmark::report
