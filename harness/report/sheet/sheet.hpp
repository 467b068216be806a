// A page of tables and charts whose cells are already formatted. The terminal, Markdown and HTML
// versions are all rendered from one sheet, so they show the same numbers.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "harness/base/messages.hpp"
#include "harness/report/figures.hpp"
#include "harness/report/style.hpp"

namespace lockmark::report {

struct sheet_column {
  std::string group;  // a heading above adjacent columns; may be empty
  std::string name;
  bool is_number = true;
};

struct sheet_cell {
  std::string text;
  tone shade = tone::plain;
};

struct sheet_table {
  std::string title;  // may be empty
  std::vector<sheet_column> columns;
  std::size_t key_columns = 1;  // the first columns, which identify a row
  std::vector<std::vector<sheet_cell>> rows{};
};

struct chart_axis {
  std::string title;
  unit in = unit::number;
  std::vector<std::string> categories{};  // if there are any, coordinates are indexes into them
};

struct chart_point {
  double x = 0;
  double y = 0;
  std::string label;
};

struct chart_series {
  std::string name;
  std::vector<chart_point> points{};  // joined by a line; coordinates are above 0
};

struct sheet_chart {
  std::string title;
  chart_axis x;
  chart_axis y;
  std::vector<chart_series> series{};
};

struct sheet {
  language in = language::english;
  std::string title{};
  std::vector<std::string> method{};  // lines above the tables
  std::vector<sheet_table> tables{};
  std::vector<std::string> conclusion{};  // sentences
  tone verdict = tone::good;
  std::vector<std::string> notes{};
  // Only the HTML page has these.
  std::vector<sheet_chart> charts{};
  std::vector<sheet_table> details{};
  std::vector<std::string> detail_notes{};
};

// A table that is wider than `width` is split into several, each with the key columns.
std::string sheet_terminal(const sheet& s, std::size_t width, const style& look = {});
std::string sheet_markdown(const sheet& s);
// One self-contained file without scripts.
std::string sheet_html(const sheet& s);

}  // namespace lockmark::report
