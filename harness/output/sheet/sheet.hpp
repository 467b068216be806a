// A page of text, tables and charts whose numbers are already formatted. Every command describes
// its result as a sheet, and the renderers turn it into terminal text, Markdown or HTML.
//
// All text in a sheet is untrusted. The renderers escape it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "harness/analysis/verdict/verdict.hpp"
#include "harness/base/messages/messages.hpp"
#include "harness/output/rows/figures.hpp"
#include "harness/output/text/style.hpp"

namespace lockmark::report {

enum class medium : std::uint8_t { terminal, markdown, html };

enum class text_role : std::uint8_t {
  paragraph,
  headline,
  item,  // of a bulleted list
  line,  // a short fact; only Markdown gives it a bullet
  note,  // a legend or a footnote
};

struct sheet_text {
  std::string text;
  text_role role = text_role::paragraph;
  tone shade = tone::plain;
  std::size_t indent = 0;  // on a terminal
  std::string emphasis{};  // a part of `text` that is bold in Markdown
  std::string command{};   // follows `text`, and can be copied into a shell
};

struct sheet_column {
  std::string group;  // a heading above adjacent columns; may be empty
  std::string name;
  bool is_number = true;
  // The other members apply if a table is wider than the terminal.
  bool is_prose = false;    // its cells may wrap
  int drop_order = 0;       // above 0, the column may be left out; the lowest goes first
  bool may_factor = false;  // a note may replace the column if all its cells are equal
};

// HTML draws it below the cell's text, from zero and on one scale for the whole column.
struct cell_bar {
  double value = 0;
  double low = 0;  // the range of the runs, if `high` is above it
  double high = 0;
  bool is_lower_bound = false;
};

// A change and its confidence interval, in multiples of the tolerance. 0 is no change, and 1 is as
// much worse as is tolerated. An end may be infinite.
struct cell_interval {
  double estimate = 0;
  double low = 0;
  double high = 0;
  double margin = 1;  // a PASS needs an interval that ends before this
};

// The interval as `width` characters, for the text of its cell: "  -|-o--  :    ".
std::string interval_plot(const cell_interval& interval, std::size_t width);

struct sheet_cell {
  std::string text;
  tone shade = tone::plain;
  std::string emphasis{};  // a part of `text` that is bold in Markdown
  std::string range{};     // follows `text`, unless the terminal is too narrow
  std::optional<cell_bar> bar{};
  std::optional<cell_interval> interval{};  // HTML draws it in place of `text`
};

struct sheet_table {
  std::string title;  // may be empty
  std::vector<sheet_column> columns;
  std::size_t key_columns = 1;  // the first columns, which identify a row
  std::vector<std::vector<sheet_cell>> rows{};
  // Empty, or one per row. Adjacent rows with the same heading are shown below it. Markdown has no
  // such headings, so a table for it needs a column instead.
  std::vector<std::string> row_headings{};
  std::string range_note{};   // explains the ranges, if any are shown
  bool keeps_ranges = false;  // even on a narrow terminal
};

enum class axis_kind : std::uint8_t { automatic, linear, logarithmic };

struct chart_axis {
  std::string title;
  unit in = unit::number;
  std::vector<std::string> categories{};  // if there are any, coordinates are indexes into them
  axis_kind kind = axis_kind::automatic;
};

struct chart_point {
  double x = 0;
  double y = 0;
  std::string label;
  bool is_lower_bound = false;  // of y
};

struct chart_series {
  std::string name;
  std::vector<chart_point> points{};  // points that the axes cannot show are left out
  std::string family{};               // if not empty, the series of one family share a color
};

struct chart_limit {
  std::string name;
  double y = 0;
};

// A shaded range of x, which is cut to the axis. Only HTML shows it.
struct chart_zone {
  std::string name;
  double low_x = 0;
  double high_x = 0;
  tone shade = tone::plain;
};

// A vertical line.
struct chart_mark {
  std::string name;
  double x = 0;
};

// HTML draws a chart as SVG, with each series' name at its last point. The other media draw it
// with characters.
struct sheet_chart {
  std::string title;
  chart_axis x;
  chart_axis y;
  std::vector<chart_series> series{};
  bool joins_points = true;
  std::optional<chart_limit> limit{};
  std::vector<chart_zone> zones{};
  std::vector<chart_mark> marks{};
};

// Later kinds are drawn over earlier ones.
enum class span_kind : std::uint8_t { hold, fault, overlap };

struct timeline_span {
  double from_ns = 0;
  double to_ns = 0;
  span_kind kind = span_kind::hold;
};

struct timeline_lane {
  std::string name;  // of a client or a fault
  std::vector<timeline_span> spans{};
};

// Who held a lock when. The time axis starts at zero with the earliest span.
struct sheet_timeline {
  std::string title;
  std::vector<timeline_lane> lanes{};
};

using sheet_block = std::variant<sheet_text, sheet_table, sheet_chart, sheet_timeline>;

struct sheet_section {
  std::string title{};     // may be empty
  bool is_folded = false;  // in Markdown and HTML
  std::vector<sheet_block> blocks{};

  void add(sheet_text text) { blocks.emplace_back(std::move(text)); }
  void add_table(sheet_table table) { blocks.emplace_back(std::move(table)); }
  void add_chart(sheet_chart chart) { blocks.emplace_back(std::move(chart)); }
  void add_timeline(sheet_timeline timeline) { blocks.emplace_back(std::move(timeline)); }
  void add_all(const std::vector<std::string>& texts, text_role role) {
    for (const std::string& text : texts) add({text, role});
  }
};

struct sheet {
  medium made_for = medium::html;
  // The sheet must fit one screen. It leaves out the method and the folded sections, and ends with
  // the conclusion.
  bool is_brief = false;
  std::size_t width = 200;  // of the terminal
  language in = language::english;
  std::string title{};           // of the HTML page
  std::string markdown_title{};  // may be empty
  // A comment on a pull request has small headings and at most most_markdown_bytes.
  bool is_comment = false;
  // HTML always shows the conclusion first, in the color of the verdict.
  sheet_section conclusion{};
  bool starts_with_conclusion = false;
  verdicts::verdict verdict = verdicts::conclude({});
  bool has_headline = false;    // the conclusion states the verdict in its own words
  bool lists_findings = false;  // it should also name each finding, which add_verdict() completes
  std::vector<std::string> method{};  // with the provenance; HTML folds it, at the end
  std::vector<sheet_section> sections{};

  // The reference is valid until the next call.
  sheet_section& add_section(std::string heading = "", bool is_folded = false) {
    sections.push_back({std::move(heading), is_folded});
    return sections.back();
  }
  void add_method(const std::vector<std::string>& lines) {
    method.insert(method.end(), lines.begin(), lines.end());
  }
};

// No line is wider than `width`. A table that is too wide loses the columns that allow it, and is
// then split into several, each with the key columns.
std::string sheet_terminal(const sheet& s, std::size_t width, const style& look = {});
std::string sheet_markdown(const sheet& s);
// One self-contained file without scripts.
std::string sheet_html(const sheet& s);

}  // namespace lockmark::report
