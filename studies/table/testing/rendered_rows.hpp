// For tests: short ways to render rows.
#pragma once

#include "harness/output/testing/rendered.hpp"
#include "studies/table/rows/table.hpp"

namespace lockmark::report {

inline std::string table_markdown(const std::vector<row>& rows, language in = language::english) {
  return sheet_markdown({.sections = {metrics_section(rows, in, false)}});
}

inline std::string table_terminal(const std::vector<row>& rows, std::size_t width,
                                  language in = language::english, const style& look = {},
                                  bool wide = false) {
  return render(output_of_runs(rows, in, wide), "text", {width, look});
}

inline std::string runs_markdown(const std::vector<row>& rows) {
  return render(output_of_runs(rows, language::english, false), "md");
}

inline std::string table_csv(const std::vector<row>& rows) {
  return table_csv(rows, verdicts::conclude(ledger_of_rows(rows)));
}

inline std::string table_json(const std::vector<row>& rows) {
  return table_json(rows, verdicts::conclude(ledger_of_rows(rows)));
}

}  // namespace lockmark::report
