// Fits a table into the width of a terminal.
#include <algorithm>
#include <numeric>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_report.hpp"
#include "harness/output/sheet/parts.hpp"
#include "harness/output/text/escape.hpp"
#include "harness/output/text/wrap.hpp"

namespace lockmark::report {
namespace {

using column_list = std::vector<std::size_t>;

constexpr std::size_t column_gap = 2;
// A table is split before its prose gets narrower than this.
constexpr std::size_t narrowest_prose = 24;

std::string blanks(std::size_t width, std::size_t used) {
  std::string text(width - std::min(width, used), ' ');
  return text;
}

std::string trimmed_line(std::string line) {
  line.erase(line.find_last_not_of(' ') + 1);
  return line + "\n";
}

std::string paragraph_lines(const std::string& text, std::size_t width) {
  return text.empty() ? "" : joined(terminal_lines(text, width), {}, "\n") + "\n";
}

std::vector<std::size_t> natural_widths(const sheet_table& table) {
  std::vector<std::size_t> widths;
  for (std::size_t c = 0; c < table.columns.size(); ++c) {
    std::size_t width = display_width(table.columns[c].name);
    for (const auto& row : table.rows) {
      width = std::max(width, display_width(row[c].text) + display_width(row[c].range));
    }
    widths.push_back(width);
  }
  return widths;
}

// Some columns of a table, aligned.
class aligned_table {
 public:
  aligned_table(const sheet_table& table, const std::vector<std::size_t>& widths, column_list shown)
      : table_(table), shown_(std::move(shown)) {
    for (const std::size_t c : shown_) widths_.push_back(widths[c]);
    for (std::size_t i = 0; i < shown_.size(); i = end_of_group(i)) {
      const std::size_t needed = display_width(column(i).group);
      widths_[i] += needed - std::min(needed, span(i, end_of_group(i)));
    }
  }

  std::size_t full_width() const { return span(0, shown_.size()); }

  // With its prose wrapped.
  std::size_t least_width() const {
    std::size_t width = full_width();
    for (std::size_t i = 0; i < shown_.size(); ++i) width -= spare_prose(i);
    return width;
  }

  // Wraps prose first, then other text, and numbers last.
  void shrink_to(std::size_t width) {
    constexpr std::size_t narrowest_text = 8;
    const auto priority = [this](std::size_t i) {
      const bool is_long_text = !column(i).is_number && widths_[i] > narrowest_text;
      return std::pair(spare_prose(i) > 0 ? 2 : is_long_text ? 1 : 0, widths_[i]);
    };
    while (full_width() > width) {
      std::size_t widest = 0;
      for (std::size_t i = 1; i < shown_.size(); ++i) {
        if (priority(i) > priority(widest)) widest = i;
      }
      if (widths_[widest] <= 2) return;
      --widths_[widest];
    }
  }

  // The header, and the rows from `first` up to `end`.
  std::string text(std::size_t first, std::size_t end, const style& look) const {
    const auto heads =
        transformed(table_.columns, [](const sheet_column& c) { return sheet_cell{c.name}; });
    std::string lines = group_line() + row_lines(heads, look);
    for (std::size_t r = first; r < end; ++r) lines += row_lines(table_.rows[r], look);
    return lines;
  }

 private:
  const sheet_column& column(std::size_t i) const { return table_.columns[shown_[i]]; }

  std::size_t spare_prose(std::size_t i) const {
    return column(i).is_prose ? widths_[i] - std::min(widths_[i], narrowest_prose) : 0;
  }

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
      const std::size_t width = span(i, end_of_group(i));
      const std::string group(leading_columns(column(i).group, width));
      std::string fill = blanks(width, display_width(group));
      const bool is_ruled = !group.empty() && end_of_group(i) > i + 1 && fill.size() > 1;
      if (is_ruled) std::fill(fill.begin() + 1, fill.end(), '-');
      text += !is_ruled && column(i).is_number ? fill + group : group + fill;
      text.append(column_gap, ' ');
    }
    return text.find_first_not_of(' ') == std::string::npos ? "" : trimmed_line(text);
  }

  std::string row_lines(const std::vector<sheet_cell>& cells, const style& look) const {
    std::vector<std::vector<std::string>> wrapped_cells;
    std::size_t height = 1;
    for (std::size_t i = 0; i < shown_.size(); ++i) {
      const sheet_cell& cell = cells[shown_[i]];
      wrapped_cells.push_back(terminal_lines(cell.text + cell.range, widths_[i]));
      height = std::max(height, wrapped_cells.back().size());
    }
    std::string lines;
    for (std::size_t n = 0; n < height; ++n) {
      std::string text;
      for (std::size_t i = 0; i < shown_.size(); ++i) {
        const std::string part = n < wrapped_cells[i].size() ? wrapped_cells[i][n] : "";
        const std::string padding = blanks(widths_[i], display_width(part));
        const std::string painted = part.empty() ? "" : look.paint(part, cells[shown_[i]].shade);
        text += column(i).is_number ? padding + painted : painted + padding;
        text.append(column_gap, ' ');
      }
      lines += trimmed_line(text);
    }
    return lines;
  }

  const sheet_table& table_;
  column_list shown_;
  std::vector<std::size_t> widths_;
};

// Decides which columns are shown, and how they are split into parts.
class table_fitter {
 public:
  table_fitter(sheet_table table, std::size_t width)
      : table_(std::move(table)), width_(width), shown_(table_.columns.size()) {
    for (sheet_column& c : table_.columns) {
      c.group = terminal_text(c.group);
      c.name = terminal_text(c.name);
    }
    change_cells([](sheet_cell& cell, std::size_t) { cell.text = terminal_text(cell.text); });
    std::iota(shown_.begin(), shown_.end(), 0);
    factor_out_equal_columns();
    drop_columns();
    if (!fits(shown_, width_) && has_ranges(table_) && !table_.keeps_ranges) {
      change_cells([](sheet_cell& cell, std::size_t) { cell.range.clear(); });
      hides_ranges_ = true;
    }
    if (!fits(shown_, width_)) try_dense_numbers();
  }

  std::string text(language in, const style& look) const {
    std::vector<aligned_table> parts;
    for (column_list& columns : balanced_parts()) {
      parts.emplace_back(table_, widths_, std::move(columns)).shrink_to(width_);
    }
    std::string text = paragraph_lines(table_.title, width_);
    std::size_t first = 0;
    do {
      const std::size_t end = end_of_heading(table_, first);
      if (!table_.row_headings.empty()) text += paragraph_lines(table_.row_headings[first], width_);
      for (const aligned_table& part : parts) text += part.text(first, end, look) + "\n";
      first = end;
    } while (first < table_.rows.size());
    return text + notes(in);
  }

 private:
  template <class Change>
  void change_cells(Change change) {
    for (auto& row : table_.rows) {
      for (std::size_t c = 0; c < row.size(); ++c) change(row[c], c);
    }
    widths_ = natural_widths(table_);
  }

  bool fits(const column_list& columns, std::size_t width) const {
    return aligned_table(table_, widths_, columns).least_width() <= width;
  }

  void factor_out_equal_columns() {
    for (std::size_t c = table_.key_columns; c < table_.columns.size(); ++c) {
      if (table_.rows.size() < 2 || fits(shown_, width_)) return;
      const sheet_cell& first = table_.rows.front()[c];
      const bool is_equal = std::ranges::all_of(table_.rows, [&](const auto& row) {
        return row[c].text == first.text && row[c].range.empty() && row[c].shade == tone::plain;
      });
      if (!table_.columns[c].may_factor || !is_equal) continue;
      equal_.push_back(table_.columns[c].name + " = " + first.text);
      std::erase(shown_, c);
    }
  }

  void drop_columns() {
    column_list droppable = shown_;
    const auto order = [this](std::size_t c) { return table_.columns[c].drop_order; };
    std::erase_if(droppable, [&](std::size_t c) { return c < table_.key_columns || !order(c); });
    std::ranges::stable_sort(droppable, {}, order);
    for (const std::size_t c : droppable) {
      if (fits(shown_, width_)) return;
      dropped_.push_back(table_.columns[c].name);
      std::erase(shown_, c);
    }
  }

  // Writes "<= 18.4 us" as "<=18.4us" if that avoids a split.
  void try_dense_numbers() {
    const auto spaced = table_.rows;
    change_cells([this](sheet_cell& cell, std::size_t c) {
      const bool is_quantity =
          cell.text.find_first_of("0123456789") <= 3 && std::ranges::count(cell.text, ' ') <= 2 &&
          (cell.text.size() - cell.text.rfind(' ') <= 3 || cell.text.starts_with(">= "));
      if (table_.columns[c].is_number && is_quantity) std::erase(cell.text, ' ');
    });
    if (fits(shown_, width_)) return;
    table_.rows = spaced;
    widths_ = natural_widths(table_);
  }

  // Keeps the columns of a group together if they fit into the terminal.
  std::vector<column_list> parts_within(std::size_t width) const {
    const auto first_value = shown_.begin() + static_cast<std::ptrdiff_t>(table_.key_columns);
    const column_list keys(shown_.begin(), first_value);
    const auto extended = [](column_list columns, auto from, auto to) {
      columns.insert(columns.end(), from, to);
      return columns;
    };
    std::vector<column_list> parts{keys};
    for (auto at = first_value; at != shown_.end();) {
      const std::string& group = table_.columns[*at].group;
      auto end = at + 1;
      while (!group.empty() && end != shown_.end() && table_.columns[*end].group == group) ++end;
      if (!fits(extended(keys, at, end), width_)) end = at + 1;
      if (parts.back() != keys && !fits(extended(parts.back(), at, end), width)) {
        parts.push_back(keys);
      }
      parts.back() = extended(parts.back(), at, end);
      at = end;
    }
    return parts;
  }

  // As few parts as possible, of similar widths.
  std::vector<column_list> balanced_parts() const {
    std::vector<column_list> parts = parts_within(width_);
    for (std::size_t width = width_ - 1; parts.size() > 1 && width > width_ / 2; --width) {
      std::vector<column_list> narrower = parts_within(width);
      if (narrower.size() > parts.size()) break;
      parts = std::move(narrower);
    }
    return parts;
  }

  std::string notes(language in) const {
    std::vector<std::string> hidden = dropped_;
    if (hides_ranges_) hidden.push_back(text_of(msg<"sheet_ranges">(), in));
    std::string text = has_ranges(table_) ? paragraph_lines(table_.range_note, width_) : "";
    if (!equal_.empty()) {
      text += paragraph_lines(text_of(msg<"sheet_equal_columns">(joined(equal_)), in), width_);
    }
    if (!hidden.empty()) {
      text += paragraph_lines(text_of(msg<"sheet_hidden_columns">(joined(hidden)), in), width_);
    }
    return text;
  }

  sheet_table table_;
  std::size_t width_;
  column_list shown_;
  std::vector<std::size_t> widths_;  // of all columns
  std::vector<std::string> equal_;
  std::vector<std::string> dropped_;
  bool hides_ranges_ = false;
};

}  // namespace

std::size_t natural_width(const sheet_table& table) {
  column_list all(table.columns.size());
  std::iota(all.begin(), all.end(), 0);
  return aligned_table(table, natural_widths(table), std::move(all)).full_width();
}

std::string terminal_table(sheet_table table, std::size_t width, language in, const style& look) {
  return table_fitter(std::move(table), width).text(in, look);
}

}  // namespace lockmark::report
