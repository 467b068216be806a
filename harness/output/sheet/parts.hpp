// The parts of the sheet renderers that have their own files.
#pragma once

#include <cstddef>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "harness/output/sheet/sheet.hpp"

namespace lockmark::report {

// The columns that the sheet uses of a terminal that is `width` wide.
std::size_t usable_width(const sheet& s, std::size_t width);

// A text with its indent and its label or bullet.
std::vector<std::string> text_lines(const sheet_text& t, std::size_t width, const style& look = {});

// A sheet that is already fitted and flattened.
std::string summary_text(const sheet& s, std::size_t width, const style& look);

// The width of a table on a terminal if no cell wraps.
std::size_t natural_width(const sheet_table& table);
// Nothing if every column is needed.
std::optional<std::size_t> first_to_drop(const sheet_table& table);
void remove_column(std::size_t column, sheet_table& from);

// The table, followed by notes on the columns that it had to leave out.
std::string terminal_table(sheet_table table, std::size_t width, language in, const style& look);

// A plot with its legend. Empty if the chart has no points.
std::string chart_text(const sheet_chart& chart, std::size_t width);

// The data for the SVG in sheet.mustache. Null if the chart has no points.
nlohmann::ordered_json chart_drawing(const sheet_chart& chart);

// The lanes, the axis and a legend. Empty or null if the timeline has no spans.
std::string timeline_text(const sheet_timeline& timeline, std::size_t width,
                          const style& look = {});
nlohmann::ordered_json timeline_drawing(const sheet_timeline& timeline);

// The listed steps for Markdown, and the data for the diagram in sheet.mustache.
sheet_table sequence_table(const sheet_sequence& sequence);
nlohmann::ordered_json sequence_drawing(const sheet_sequence& sequence);

// The data for the pictures in cells. `longest` is the value at which a bar fills its cell.
nlohmann::ordered_json bar_drawing(const cell_bar& bar, double longest);
nlohmann::ordered_json interval_drawing(const cell_interval& interval);

inline bool has_ranges(const sheet_table& table) {
  for (const auto& row : table.rows) {
    for (const sheet_cell& cell : row) {
      if (!cell.range.empty()) return true;
    }
  }
  return false;
}

// The index after the last row that shares its heading with row `first`.
inline std::size_t end_of_heading(const sheet_table& table, std::size_t first) {
  const std::vector<std::string>& headings = table.row_headings;
  if (headings.empty()) return table.rows.size();
  std::size_t end = first + 1;
  while (end < headings.size() && headings[end] == headings[first]) ++end;
  return end;
}

}  // namespace lockmark::report
