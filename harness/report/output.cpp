#include "harness/report/output.hpp"

#include "harness/base/errors.hpp"
#include "harness/report/junit.hpp"
#include "harness/report/sheet/sheet.hpp"
#include "harness/report/verdict_view.hpp"

namespace lockmark::report {

sheet filled_sheet(const output& result, medium made_for, const terminal& on) {
  sheet s{.made_for = made_for,
          .is_brief = on.is_brief,
          .width = on.width,
          .verdict = verdicts::conclude(result.obligations)};
  result.fill(s);
  add_verdict(s);
  return s;
}

std::string render(const output& result, std::string_view format, const terminal& on) {
  const auto v = [&result] { return verdicts::conclude(result.obligations); };
  if (format == "json") return result.json(v());
  if (format == "csv") return result.csv(v());
  if (format == "junit") return junit_xml(junit_cases(result));
  if (format == "md") return sheet_markdown(filled_sheet(result, medium::markdown));
  if (format == "html") {
    return result.html ? result.html(v()) : sheet_html(filled_sheet(result, medium::html));
  }
  if (format == "text") {
    return result.text
               ? result.text(on, v())
               : sheet_terminal(filled_sheet(result, medium::terminal, on), on.width, on.look);
  }
  throw usage_error("unknown format {}; use text, md, html, json, csv or junit", format);
}

}  // namespace lockmark::report
