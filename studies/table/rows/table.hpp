// The comparison table, in formats for people and programs.
//
// Prints rows in the order given (see ranked()). The reasons for an INVALID or incomplete row or a
// bound are footnotes below the table.
#pragma once

#include <string>
#include <vector>

#include "harness/output/output.hpp"
#include "harness/output/rows/row.hpp"
#include "harness/output/sheet/sheet.hpp"
#include "studies/table/rows/language.hpp"

namespace lockmark::report {

// Several runs as a table. The Markdown is a comment on a pull request: the verdict first, then the
// runs that need attention, and the whole table folded. Rows are omitted if it gets too long. With
// `wide`, a narrow terminal splits the table instead of leaving columns out. `cases` is empty.
output output_of_runs(const std::vector<row>& ranked_rows, language in, bool wide);

// The functions below expect rows from named().

// A table with all metrics, followed by its legend and footnotes. If a fault paused a holder, a
// terminal shows the outcome of that in the safety column.
sheet_section metrics_section(const std::vector<row>& rows, language in, bool wide);

// A table with a line for each operation. Empty unless a row is of a mixed job.
sheet_section operations_section(const std::vector<row>& rows, language in);

// TPS by lock and topology, with one table per scenario.
sheet_section tps_by_topology(const std::vector<row>& rows, language in);

// Adds the Markdown that output_of_runs() describes.
void add_comment(const std::vector<row>& rows, sheet& to);

provenance provenance_of_rows(const std::vector<row>& rows);

// RFC 4180 with a header; nanoseconds and shares as numbers, "> N" for censored times, empty if
// unknown, reasons separated by "; ".
std::string table_csv(const std::vector<row>& rows, const verdicts::verdict& of_command);

// An array of objects; the keys are the contract of `lockmark table --format json`.
std::string table_json(const std::vector<row>& rows, const verdicts::verdict& of_command);

// The obligations of all rows, each under the name of its row.
verdicts::ledger ledger_of_rows(const std::vector<row>& rows);

}  // namespace lockmark::report
