// Chooses the format of an audit's result, and describes the result as a sheet for Markdown.
#include <fmt/format.h>

#include <memory>

#include "harness/base/strings.hpp"
#include "harness/output/sheet/sheet.hpp"
#include "studies/audit/report/formats.hpp"

namespace lockmark::audit {
namespace {

void add_case_row(const case_result& c, std::size_t others, report::sheet_table& to) {
  const std::string result(name_of(c.shown.is));
  to.rows.push_back(
      {{result + (c.is_accepted ? " (accepted)" : ""), tone_of(c.shown.is),
        c.fails_audit() ? result : ""},
       {others == 0 ? c.id : fmt::format("{} and {} more", c.id, others)},
       {c.shown.finding.empty() ? c.title
                                : c.shown.finding.substr(0, c.shown.finding.find('\n'))}});
}

// Failures have one row per finding.
report::sheet_table cases_table(const audit_result& r, std::initializer_list<verdict> verdicts) {
  report::sheet_table table{
      "", {{"", "result", false}, {"", "case", false}, {"", "finding", false, true}}, 2};
  for (const verdict v : verdicts) {
    if (v == verdict::fail) {
      for (const finding_group& g : grouped(r, v)) {
        add_case_row(*g.cases.front(), g.cases.size() - 1, table);
      }
      continue;
    }
    for (const case_result& c : r.cases) {
      if (c.shown.is == v) add_case_row(c, 0, table);
    }
  }
  return table;
}

report::sheet_table trace_table(const std::vector<trace_event>& events) {
  constexpr std::size_t event_columns = 120;
  report::sheet_table table{"", {{"", "ms"}, {"", "client", false}, {"", "event", false, true}}};
  for (const trace_row& row : shortened_trace(events, usual_trace_events)) {
    if (row.event == nullptr) {
      table.rows.push_back({{""}, {""}, {fmt::format("({} more events)", row.hidden)}});
      continue;
    }
    const trace_event& e = *row.event;
    const bool is_fault = e.kind == event_kind::intervention;
    const std::string text = is_fault ? e.text : event_text(e, event_columns);
    const std::string first_line = text.substr(0, text.find('\n'));
    table.rows.push_back({{std::to_string(e.at / std::chrono::milliseconds{1})},
                          {e.who},
                          {first_line, report::tone::plain, is_fault ? first_line : ""}});
    for (const std::string& line : words_in(text.substr(first_line.size()), "\n")) {
      table.rows.push_back({{""}, {""}, {line}});
    }
  }
  return table;
}

void add_finding_section(const audit_result& r, const finding_group& g, report::sheet& to) {
  const case_result& c = *g.cases.front();
  report::sheet_section& section = to.add_section(
      fmt::format("{}: {}{}", c.id, g.finding, g.is_accepted ? " (accepted)" : ""), g.is_accepted);
  if (!c.shown.events.empty() && !g.is_accepted) section.add_table(trace_table(c.shown.events));
  if (!c.shown.rules.empty()) section.add({rules_line(c), report::text_role::item});
  section.add(
      {.text = rerun_hint(r, c), .role = report::text_role::item, .command = rerun_command(r, c)});
  section.add_all(other_cases_of(g), report::text_role::item);
}

void fill_audit(const audit_result& r, bool verbose, report::sheet& to) {
  to.markdown_title = "lockmark audit of " + title_of(r);
  to.is_comment = true;
  to.starts_with_conclusion = true;
  to.has_headline = !r.doubt.empty();
  if (!r.doubt.empty()) to.conclusion.add({doubt_of(r), report::text_role::headline});
  to.conclusion.add({summary_of(r), report::text_role::headline});
  for (const std::string& note : r.notes) to.conclusion.add({"Note: " + note});
  to.method = {method_of(r)};
  to.add_method(report::provenance_lines(provenance_of(r)));
  report::sheet_section& findings = to.add_section();
  report::sheet_table table =
      cases_table(r, {verdict::fail, verdict::inconclusive, verdict::limit});
  if (!table.rows.empty()) findings.add_table(std::move(table));
  for (const finding_group& g : grouped(r, verdict::fail)) add_finding_section(r, g, to);
  if (report::sheet_table rest = cases_table(r, {verdict::not_run}); !rest.rows.empty())
    to.add_section("Cases that were not run", !verbose).add_table(std::move(rest));
  report::sheet_table others = cases_table(r, {verdict::pass, verdict::skip});
  if (others.rows.empty()) return;
  to.add_section("Passed and skipped cases", !verbose).add_table(std::move(others));
}

}  // namespace

report::output output_of(const audit_result& r, bool verbose) {
  const auto shared = std::make_shared<const audit_result>(r);
  return {.fill = [shared, verbose](report::sheet& to) { fill_audit(*shared, verbose, to); },
          .json =
              [shared](const verdicts::verdict& v) {
                return shared->saved_json.empty() ? audit_json(*shared, v) : shared->saved_json;
              },
          .csv = [shared](const verdicts::verdict& v) { return audit_csv(*shared, v); },
          .cases = audit_cases(r),
          .text = [shared, verbose](
                      const report::terminal& on,
                      const verdicts::verdict& v) { return audit_text(*shared, v, on, verbose); },
          .html = [shared](const verdicts::verdict& v) { return audit_html(*shared, v); },
          .obligations = ledger_of(r)};
}

}  // namespace lockmark::audit
