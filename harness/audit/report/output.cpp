// Chooses the format of an audit's result, and describes the result as a sheet for Markdown.
#include <memory>

#include "harness/audit/report/formats.hpp"
#include "harness/report/sheet/sheet.hpp"

namespace lockmark::audit {
namespace {

report::sheet_table cases_table(const audit_result& r, std::initializer_list<verdict> verdicts) {
  report::sheet_table table{
      "", {{"", "result", false}, {"", "case", false}, {"", "finding", false, true}}, 2};
  for (const verdict v : verdicts) {
    for (const case_result& c : r.cases) {
      if (c.shown.is != v) continue;
      const std::string result(name_of(v));
      table.rows.push_back({{result + (c.is_accepted ? " (accepted)" : ""), tone_of(v),
                             c.fails_audit() ? result : ""},
                            {c.id},
                            {c.shown.finding.empty() ? c.title : c.shown.finding}});
    }
  }
  return table;
}

void fill_audit(const audit_result& r, bool verbose, report::sheet& to) {
  to.markdown_title = "lockmark audit of " + title_of(r);
  to.is_comment = true;
  to.starts_with_conclusion = true;
  to.conclusion.add({summary_of(r), report::text_role::headline});
  for (const std::string& note : r.notes) to.conclusion.add({"Note: " + note});
  to.method = {method_of(r)};
  to.add_method(report::provenance_lines(provenance_of(r)));
  report::sheet_section& findings = to.add_section();
  report::sheet_table table =
      cases_table(r, {verdict::fail, verdict::inconclusive, verdict::limit});
  if (!table.rows.empty()) findings.add_table(std::move(table));
  for (const finding_group& g : grouped(r, verdict::fail)) {
    const case_result& c = *g.cases.front();
    findings.add({.text = c.id + ": " + rerun_hint(r, c),
                  .role = report::text_role::item,
                  .command = rerun_command(r, c)});
  }
  report::sheet_table others = cases_table(r, {verdict::pass, verdict::skip});
  if (others.rows.empty()) return;
  to.add_section("Passed and skipped cases", !verbose).add_table(std::move(others));
}

}  // namespace

report::output output_of(const audit_result& r, bool verbose) {
  const auto shared = std::make_shared<const audit_result>(r);
  return {.fill = [shared, verbose](report::sheet& to) { fill_audit(*shared, verbose, to); },
          .json =
              [shared] {
                return shared->saved_json.empty() ? audit_json(*shared) : shared->saved_json;
              },
          .csv = [shared] { return audit_csv(*shared); },
          .cases = audit_cases(r),
          .text = [shared, verbose](
                      const report::terminal& on) { return audit_text(*shared, on, verbose); },
          .html = [shared] { return audit_html(*shared); }};
}

}  // namespace lockmark::audit
