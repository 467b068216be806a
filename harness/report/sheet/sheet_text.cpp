// A sheet for a terminal and as Markdown.
#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "harness/report/markdown.hpp"
#include "harness/report/sheet/sheet.hpp"
#include "harness/report/table/language.hpp"
#include "harness/report/text.hpp"

namespace lockmark::report {
namespace {

constexpr std::size_t column_gap = 2;

std::string blanks(std::size_t width, std::size_t used) {
  std::string text(width - std::min(width, used), ' ');
  return text;
}

std::string trimmed_line(std::string line) {
  line.erase(line.find_last_not_of(' ') + 1);
  return line + "\n";
}

// Some columns of a table, aligned.
class aligned_table {
 public:
  aligned_table(const sheet_table& table, std::vector<std::size_t> shown)
      : table_(table), shown_(std::move(shown)) {
    for (const std::size_t c : shown_) {
      std::size_t width = display_width(table.columns[c].name);
      for (const auto& row : table.rows) width = std::max(width, display_width(row[c].text));
      widths_.push_back(width);
    }
    for (std::size_t i = 0; i < shown_.size(); i = end_of_group(i)) {
      const std::size_t needed = display_width(column(i).group);
      widths_[i] += needed - std::min(needed, span(i, end_of_group(i)));
    }
  }

  std::size_t width() const { return span(0, shown_.size()); }

  std::string text(const style& look) const {
    std::string lines = group_line();
    std::vector<sheet_cell> heads;
    heads.reserve(table_.columns.size());
    for (const sheet_column& c : table_.columns) heads.push_back({c.name});
    lines += line(heads, look);
    for (const auto& row : table_.rows) lines += line(row, look);
    return lines;
  }

 private:
  const sheet_column& column(std::size_t i) const { return table_.columns[shown_[i]]; }

  std::size_t end_of_group(std::size_t first) const {
    std::size_t end = first + 1;
    while (end < shown_.size() && column(end).group == column(first).group) ++end;
    return end;
  }

  std::size_t span(std::size_t first, std::size_t end) const {
    std::size_t sum = 0;
    for (std::size_t i = first; i < end; ++i) sum += widths_[i] + (i > first ? column_gap : 0);
    return sum;
  }

  std::string group_line() const {
    std::string text;
    for (std::size_t i = 0; i < shown_.size(); i = end_of_group(i)) {
      const std::string& group = column(i).group;
      std::string fill = blanks(span(i, end_of_group(i)), display_width(group));
      const bool is_ruled = !group.empty() && end_of_group(i) > i + 1 && fill.size() > 1;
      if (is_ruled) std::fill(fill.begin() + 1, fill.end(), '-');
      text += !is_ruled && column(i).is_number ? fill + group : group + fill;
      text.append(column_gap, ' ');
    }
    return text.find_first_not_of(' ') == std::string::npos ? "" : trimmed_line(text);
  }

  std::string line(const std::vector<sheet_cell>& cells, const style& look) const {
    std::string text;
    for (std::size_t i = 0; i < shown_.size(); ++i) {
      const sheet_cell& cell = cells[shown_[i]];
      const std::string padding = blanks(widths_[i], display_width(cell.text));
      const std::string painted = look.paint(cell.text, cell.shade);
      text += column(i).is_number ? padding + painted : painted + padding;
      text.append(column_gap, ' ');
    }
    return trimmed_line(text);
  }

  const sheet_table& table_;
  std::vector<std::size_t> shown_;
  std::vector<std::size_t> widths_;
};

std::string terminal_table(const sheet_table& table, std::size_t width, const style& look) {
  std::string text = table.title.empty() ? "" : table.title + "\n";
  std::vector<std::size_t> shown(table.key_columns);
  std::iota(shown.begin(), shown.end(), 0);
  for (std::size_t c = table.key_columns; c < table.columns.size(); ++c) {
    std::vector<std::size_t> with = shown;
    with.push_back(c);
    if (shown.size() > table.key_columns && aligned_table(table, with).width() > width) {
      text += aligned_table(table, shown).text(look) + "\n";
      shown.resize(table.key_columns);
    }
    shown.push_back(c);
  }
  return text + aligned_table(table, shown).text(look) + "\n";
}

std::string hanging_lines(const std::vector<std::string>& texts, std::size_t width) {
  constexpr std::size_t indent = 2;
  std::string lines;
  for (const std::string& text : texts) {
    std::string before;
    for (const std::string& line : wrapped(text, width - indent)) {
      lines += before + line + "\n";
      before.assign(indent, ' ');
    }
  }
  return lines;
}

std::string markdown_list(const std::vector<std::string>& items) {
  std::string text;
  for (const std::string& item : items) text += fmt::format("- {}\n", markdown_text(item));
  return items.empty() ? "" : text + "\n";
}

std::string markdown_table(const sheet_table& table) {
  std::string text =
      table.title.empty() ? "" : fmt::format("**{}**\n\n", markdown_text(table.title));
  std::string rule = "|";
  text += "|";
  for (const sheet_column& c : table.columns) {
    text += fmt::format(" {} |", markdown_text(c.group.empty() ? c.name : c.group + ": " + c.name));
    rule += c.is_number ? " ---: |" : " --- |";
  }
  text += "\n" + rule + "\n";
  for (const auto& row : table.rows) {
    text += "|";
    for (const sheet_cell& cell : row) text += fmt::format(" {} |", markdown_text(cell.text));
    text += "\n";
  }
  return text + "\n";
}

std::string without_final_blank_lines(std::string text) {
  text.erase(text.find_last_not_of('\n') + 1);
  return text.empty() ? text : text + "\n";
}

}  // namespace

std::string sheet_terminal(const sheet& s, std::size_t width, const style& look) {
  constexpr std::size_t widest_prose = 100;
  const std::size_t prose = std::min(width, widest_prose);
  std::string text = s.method.empty() ? "" : hanging_lines(s.method, prose) + "\n";
  for (const sheet_table& table : s.tables) text += terminal_table(table, width, look);
  if (!s.notes.empty()) text += hanging_lines(s.notes, prose) + "\n";
  return without_final_blank_lines(text + hanging_lines(s.conclusion, prose));
}

std::string sheet_markdown(const sheet& s) {
  std::string text = markdown_list(s.method);
  for (const sheet_table& table : s.tables) text += markdown_table(table);
  for (const std::string& note : s.notes) {
    // A leading asterisk would start a list.
    text += (note.starts_with('*') ? "\\" : "") + markdown_text(note) + "\n\n";
  }
  return without_final_blank_lines(text + markdown_list(s.conclusion));
}

}  // namespace lockmark::report
