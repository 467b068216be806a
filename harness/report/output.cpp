#include "harness/report/output.hpp"

#include "harness/base/errors.hpp"
#include "harness/report/junit.hpp"
#include "harness/report/sheet/sheet.hpp"

namespace lockmark::report {
namespace {

sheet filled_sheet(const output& result, medium made_for) {
  sheet s{.made_for = made_for};
  result.fill(s);
  return s;
}

}  // namespace

std::string render(const output& result, std::string_view format, const terminal& on) {
  if (format == "json") return result.json();
  if (format == "csv") return result.csv();
  if (format == "junit") return junit_xml(result.cases);
  if (format == "md") return sheet_markdown(filled_sheet(result, medium::markdown));
  if (format == "html") {
    return result.html ? result.html() : sheet_html(filled_sheet(result, medium::html));
  }
  if (format == "text") {
    return result.text ? result.text(on)
                       : sheet_terminal(filled_sheet(result, medium::terminal), on.width, on.look);
  }
  throw usage_error("unknown format {}; use text, md, html, json, csv or junit", format);
}

}  // namespace lockmark::report
