// A page of text, tables and charts whose numbers are already formatted. Every command describes
// its result as one sheet, and the renderers turn it into a summary, plain text, Markdown or HTML.
// Each block has a placement, from which they decide what to show. README.md has an example.
//
// All text in a sheet is untrusted. The renderers escape it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "harness/analysis/verdict/verdict.hpp"
#include "harness/base/messages/messages.hpp"
#include "harness/output/rows/figures.hpp"
#include "harness/output/sheet/placement.hpp"
#include "harness/output/sheet/sequence.hpp"
#include "harness/output/text/style.hpp"

namespace lockmark::report {

// Adds a full stop.
std::string sentence_of(const message& m, language in);

enum class text_role : std::uint8_t {
  paragraph,
  headline,  // bold in Markdown, unless it has an emphasis
  item,      // of a bulleted list
  line,      // a short fact; only Markdown gives it a bullet
  note,      // a legend or a footnote
  fact,      // a value after its label; without a label, it continues the fact before it
};

struct sheet_text {
  std::string text;
  text_role role = text_role::paragraph;
  tone shade = tone::plain;
  std::size_t indent = 0;              // on a terminal
  std::string emphasis{};              // a part of `text` that is bold in Markdown
  std::string command{};               // follows `text`, and can be copied into a shell
  std::optional<std::string> brief{};  // replaces `text` in the summary
  bool keeps_line_breaks = false;      // on a terminal, for a stack trace
  // Of a fact. On a terminal, the value starts `label_width` columns after the indent.
  std::string label{};
  std::size_t label_width = 0;
  tone label_shade = tone::plain;
};

struct list_item {
  sheet_text content;
  std::string id{};      // as placement::id
  std::size_t rank = 0;  // a summary omits the highest ranks first
};

// Texts of which a summary may show only some. An empty list is not shown.
struct sheet_list {
  std::vector<list_item> items{};
  std::optional<sheet_text> lead{};  // the items continue this text, separated by commas
};

struct sheet_column {
  std::string group;  // a heading above adjacent columns; may be empty
  std::string name;
  bool is_number = true;
  // The next three members apply if a table is wider than the terminal.
  bool is_prose = false;    // its cells may wrap
  int drop_order = 0;       // above 0, the column may be left out; the lowest goes first
  bool may_factor = false;  // a note may replace the column if all its cells are equal
  medium in = medium::all;
  medium ranges_in = medium::all;      // the media that show the ranges of its cells
  std::optional<std::string> brief{};  // replaces `name` in the summary
  std::string covers{};                // the id of a block that stands in for the column
  bool is_plot = false;                // the summary plots its cells' intervals, or leaves it out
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
  std::optional<std::string> brief{};       // replaces `text` in the summary
  std::vector<std::string> covers{};        // as placement::covers
};

struct sheet_table {
  std::string title;  // may be empty
  std::vector<sheet_column> columns;
  std::size_t key_columns = 1;  // the first columns, which identify a row
  std::vector<std::vector<sheet_cell>> rows{};
  // Empty, or one per row. Adjacent rows with the same heading are shown below it. Markdown has no
  // such headings, so a table for it needs a column instead.
  std::vector<std::string> row_headings{};
  std::string range_note{};              // explains the ranges, if any are shown
  bool keeps_ranges = false;             // even on a narrow terminal
  std::vector<std::size_t> row_ranks{};  // empty, or one per row, as list_item::rank
  std::vector<std::string> notes{};      // below the table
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

// A picture that draws itself, only for the medium that shows it. Its functions own their data and
// escape their text. Either may be missing, which leaves the figure out of its media.
struct sheet_figure {
  // Lines of at most `width` columns, for a terminal or for a code block in Markdown.
  std::function<std::vector<std::string>(std::size_t width, const style&)> draw{};
  std::function<std::string()> markup{};  // from a template, for HTML
  std::size_t indent = 0;                 // on a terminal
};

struct sheet_block {
  std::variant<sheet_text, sheet_list, sheet_table, sheet_chart, sheet_timeline, sheet_sequence,
               sheet_figure>
      content;
  placement place{};
};

struct sheet_section {
  std::string title{};     // may be empty
  bool is_folded = false;  // in Markdown and HTML; the summary leaves it out
  std::vector<sheet_block> blocks{};
  medium in = medium::all;
  // Only HTML uses the other members. It shows a section with a label even if it has no blocks.
  std::string label{};  // before the title: a badge, or the anchor of a folded section
  tone label_shade = tone::plain;
  bool starts_open = false;  // although it can be folded

  void add(sheet_text text, placement place = {});
  void add_list(sheet_list list, placement place = {});
  void add_table(sheet_table table, placement place = {});
  void add_chart(sheet_chart chart, placement place = {});
  void add_timeline(sheet_timeline timeline, placement place = {});
  void add_sequence(sheet_sequence sequence, placement place = {});
  void add_figure(sheet_figure figure, placement place = {});
  // As one list.
  void add_all(const std::vector<std::string>& texts, text_role role, placement place = {});
  // Shows nothing, but leaves out the blocks that have these ids.
  void cover(std::vector<std::string> ids, medium shown = medium::all);
  // Adds the blocks of another section, for those of their media that are in `shown`.
  void append(const sheet_section& other, medium shown = medium::all);
};

struct sheet {
  language in = language::english;
  std::string title{};           // of the HTML page
  std::string markdown_title{};  // may be empty
  // The Markdown is a comment on a pull request: it starts with the conclusion, and has small
  // headings and at most most_markdown_bytes.
  bool is_comment = false;
  // HTML always shows the conclusion first, in the color of the verdict. The summary ends with it.
  sheet_section conclusion{};
  bool starts_with_conclusion = false;
  verdicts::verdict verdict = verdicts::conclude({});
  bool lists_findings = false;             // add_verdict() adds up to three findings that it lacks
  std::vector<std::string> method{};       // with the provenance; HTML folds it, at the end
  std::vector<std::string> page_method{};  // further lines of it, for Markdown and HTML
  std::vector<sheet_section> sections{};
  std::size_t summary_lines = 21;       // leaves room for the path of the report and the prompt
  std::size_t most_columns = no_limit;  // of a terminal that it uses
  // A Markdown table with more columns loses those that allow it, and is then split.
  std::size_t most_markdown_columns = no_limit;

  // The reference is valid until the next call.
  sheet_section& add_section(std::string heading = "", bool is_folded = false,
                             medium shown_in = medium::all);
  void add_method(const std::vector<std::string>& lines) {
    method.insert(method.end(), lines.begin(), lines.end());
  }
};

// No line is wider than `width`. A table that is too wide loses the columns that allow it, and is
// then split into several, each with the key columns.
std::string sheet_terminal(const sheet& s, std::size_t width, const style& look = {});
// The same for one screen. It is longer than sheet::summary_lines only if the blocks' priorities
// do not allow less, or if the terminal is narrower than 80 columns.
std::string sheet_summary(const sheet& s, std::size_t width, const style& look = {});
std::string sheet_markdown(const sheet& s);
// One self-contained file without scripts.
std::string sheet_html(const sheet& s);

}  // namespace lockmark::report
