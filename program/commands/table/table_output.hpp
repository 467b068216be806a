// Prints and saves the result of a table. Every format is made from one report::comparison.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "harness/report/comparison/comparison.hpp"
#include "program/commands/table/table_lines.hpp"
#include "program/runner/commands.hpp"

namespace lockmark::cli {

// Describes the workloads and the layout. The caller adds the rows.
report::comparison empty_comparison(const table_options& g);

// Writes table.md, table.zh.md, table.csv and table.json. Returns false if one could not be
// written.
bool save_tables(const report::comparison& c, const table_options& g);
// Writes report.html. Throws usage_error.
void save_page(const report::comparison& c, const table_options& g);

void print_table(const report::comparison& c, const table_options& g);
// Prints the path of the page and a command to run next.
void print_next_steps(const context& program, const report::comparison& c, const table_options& g);

}  // namespace lockmark::cli
