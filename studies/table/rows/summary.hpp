// The short form of a table: its main metrics, its winners and its verdict.
#pragma once

#include <vector>

#include "studies/table/rows/findings.hpp"

namespace lockmark::report {

// Adds a table with the main metrics of each row.
void add_main_metrics(const row_refs& rows, findings& found, layout_parts& to);

// Adds that table, and a chart and the winners for each scenario.
void add_scenarios(const std::vector<row>& rows, findings& found, layout_parts& to);

// Adds the winners, the verdict and its caveats to the conclusion.
void add_answer(const std::vector<row>& rows, const layout_parts& parts, sheet& to);

// Fills one screen with the first table and the answer. The table loses columns and rows until it
// fits. Rows that did not pass are the last to go.
void fill_screen(const std::vector<row>& rows, const layout_parts& parts, sheet& to);

// Leaves out columns, and then splits tables, until each fits a design review.
void fit_for_review(sheet_section& section);

}  // namespace lockmark::report
