// The short form of a table: its main metrics, its winners and its verdict.
#pragma once

#include <vector>

#include "studies/table/rows/findings.hpp"

namespace lockmark::report {

// The id of the note that stands in for a column of success rates.
inline constexpr const char* success_rates_id = "success rates";

// Makes the table that of the summary, with the notes that `found` has collected. `sources` has the
// results behind each of its rows. Rows that did not pass are the last to be left out. If only one
// result often fails, the success rates get `lone_failure_order` as their drop order.
void add_screen(sheet_table table, const std::vector<row_refs>& sources, const findings& found,
                layout_parts& to, int lone_failure_order = 0);

// Gives the summary a table with the main metrics of each row, and returns that for the pages.
sheet_table add_main_metrics(const row_refs& rows, findings& found, layout_parts& to);

// Adds that table, and a chart and the winners for each scenario.
void add_scenarios(const std::vector<row>& rows, findings& found, layout_parts& to);

// Adds the winners, the verdict and its caveats to the conclusion of these media.
void add_answer(const std::vector<row>& rows, const layout_parts& parts, medium shown, sheet& to);

}  // namespace lockmark::report
