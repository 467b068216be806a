// Fits a sheet into one screen.
//
// Tables first lose the columns that are too wide. Then, while the summary is too long, the fitter
// drops the optional blocks from top to bottom, and after them takes one row, item or line at a
// time from the tallest block that may be shortened. Each step only tightens a block's placement.
// The summary is then laid out again from the whole sheet, so that a block that was left out as a
// repeat returns when the block or row that covered it goes.
#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_table.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/sheet/parts.hpp"
#include "harness/output/sheet/selection.hpp"
#include "harness/output/text/wrap.hpp"

namespace lockmark::report {
namespace {

using rank_list = std::vector<std::size_t>;

constexpr std::size_t usual_screen_width = 80;
constexpr std::size_t narrowest_plot = 9;
constexpr std::size_t widest_plot = 25;

bool has_bad_cell(const std::vector<sheet_cell>& row) {
  return std::ranges::contains(row, tone::bad, &sheet_cell::shade);
}

bool is_bad_text(const sheet_text& t) {
  return t.shade == tone::bad || t.label_shade == tone::bad;
}

bool is_bad_item(const list_item& item) {
  return is_bad_text(item.content);
}

bool may_drop(const sheet_block& block) {
  if (block.place.level != priority::optional || block.place.in == medium::none) return false;
  if (!block.place.covers.empty()) return true;  // other blocks take its place
  if (const auto* text = std::get_if<sheet_text>(&block.content)) return !is_bad_text(*text);
  if (const auto* list = std::get_if<sheet_list>(&block.content))
    return std::ranges::none_of(list->items, is_bad_item);
  const auto* table = std::get_if<sheet_table>(&block.content);
  return table == nullptr || std::ranges::none_of(table->rows, has_bad_cell);
}

std::size_t entries_in(const sheet_block& block) {
  if (const auto* list = std::get_if<sheet_list>(&block.content)) return list->items.size();
  const auto* table = std::get_if<sheet_table>(&block.content);
  return table == nullptr ? 0 : table->rows.size();
}

// Chooses the bad entries, then those with the lowest ranks, and then the first ones.
class kept_entries {
 public:
  kept_entries(const std::vector<bool>& is_bad, const rank_list& ranks, std::size_t most)
      : kept_(ranks.size()) {
    std::ranges::iota(kept_, std::size_t{0});
    std::ranges::stable_sort(kept_, {},
                             [&](std::size_t i) { return std::pair(!is_bad[i], ranks[i]); });
    for (; kept_.size() > most; kept_.pop_back()) omitted_.push_back(ranks[kept_.back()]);
    std::ranges::sort(kept_);
    std::ranges::sort(omitted_);
  }

  // Keeps their order.
  template <class Entry>
  void apply_to(std::vector<Entry>& entries) const {
    if (entries.empty()) return;
    std::vector<Entry> all = std::exchange(entries, {});
    for (const std::size_t i : kept_) entries.push_back(std::move(all[i]));
  }

  const rank_list& omitted() const { return omitted_; }

 private:
  std::vector<std::size_t> kept_;
  rank_list omitted_;
};

void drop_wide_columns(std::size_t width, language in, sheet_table& table) {
  const std::size_t all = table.columns.size();
  bool needs_note = false;
  while (natural_width(table) > width) {
    const std::optional<std::size_t> next = first_to_drop(table);
    if (!next) break;
    needs_note = needs_note || table.columns[*next].covers.empty();
    remove_column(*next, table);
  }
  if (needs_note)
    table.notes.push_back(sentence_of(msg<"short_columns">(all - table.columns.size()), in));
}

// The plots get the width that the other columns leave.
void draw_plot_column(std::size_t width, sheet_table& table) {
  const auto column = static_cast<std::size_t>(
      std::ranges::find_if(table.columns, &sheet_column::is_plot) - table.columns.begin());
  if (column == table.columns.size()) return;
  table.columns[column].name.clear();
  for (auto& row : table.rows) row[column].text.clear();
  const std::size_t room = width - std::min(width, natural_width(table));
  if (room < narrowest_plot) return remove_column(column, table);
  for (auto& row : table.rows) {
    sheet_cell& cell = row[column];
    if (cell.interval) cell.text = interval_plot(*cell.interval, std::min(room, widest_plot));
  }
  table.notes.emplace_back(
      "-o- 95 % interval   | no change   : tolerance   ] a PASS rules out worse");
}

class summary_fitter {
 public:
  summary_fitter(sheet s, std::size_t width) : whole_(std::move(s)), width_(width) {
    // A narrow terminal scrolls rather than lose more text.
    height_ = std::max(whole_.summary_lines, whole_.summary_lines * usual_screen_width / width);
    keep_only(medium::summary, whole_);
    last_lines_.assign(blocks_of(whole_).size(), no_limit);
    for (sheet_block* const block : blocks_of(whole_)) {
      auto* const table = std::get_if<sheet_table>(&block->content);
      if (table == nullptr) continue;
      draw_plot_column(width_, *table);
      drop_wide_columns(width_, whole_.in, *table);
      // Saves steps: no more rows than this can fit.
      placement& place = block->place;
      if (place.level == priority::shortened)
        place.most = std::min(place.most, std::max(place.fewest + 1, height_));
    }
  }

  sheet fitted() {
    while (true) {
      sheet shown = laid_out();
      const bool is_final = height_of(shown) <= height_ || (!drop_one() && !shorten_one(shown));
      if (!is_final) continue;
      flatten(shown);
      return shown;
    }
  }

 private:
  // Has the same blocks as `whole_`, cut as their placements say. Rows go first, because their
  // cells may cover other blocks.
  sheet laid_out() {
    sheet shown = whole_;
    const std::vector<sheet_block*> blocks = blocks_of(shown);
    for (sheet_block* const block : blocks) {
      if (auto* table = std::get_if<sheet_table>(&block->content)) cut_rows(block->place, *table);
    }
    hide_repeats(shown);
    entries_.clear();
    for (sheet_block* const block : blocks) {
      const placement& place = block->place;
      const std::size_t last_lines = last_lines_[entries_.size()];
      entries_.push_back(std::min(entries_in(*block), place.most));
      if (auto* list = std::get_if<sheet_list>(&block->content))
        cut_items(place, last_lines, *list);
      if (auto* text = std::get_if<sheet_text>(&block->content)) cut_lines(place.most_lines, *text);
    }
    return shown;
  }

  void cut_rows(const placement& place, sheet_table& table) const {
    if (table.rows.size() <= place.most) return;
    table.row_ranks.resize(table.rows.size());
    const kept_entries kept(transformed(table.rows, has_bad_cell), table.row_ranks, place.most);
    kept.apply_to(table.rows);
    kept.apply_to(table.row_headings);
    const message count = msg<"short_rows">(kept.omitted().size());
    table.notes.push_back(place.note ? place.note(kept.omitted()) : sentence_of(count, whole_.in));
    std::erase(table.notes, "");
  }

  void cut_items(const placement& place, std::size_t last_lines, sheet_list& list) const {
    if (list.items.empty()) return;
    const sheet_text first = list.items.front().content;
    const kept_entries kept(transformed(list.items, is_bad_item),
                            transformed(list.items, &list_item::rank),
                            std::max<std::size_t>(place.most, 1));
    kept.apply_to(list.items);
    const std::size_t omitted = kept.omitted().size();
    // The last fact is cut first, so it must be the least important one.
    if (first.role == text_role::fact && (omitted > 0 || last_lines != no_limit)) {
      if (list.items.front().content.label == first.label) list.items.front().content.label.clear();
      std::ranges::stable_sort(list.items, {}, &list_item::rank);
    }
    if (std::string& label = list.items.front().content.label; label.empty()) label = first.label;
    const bool ends_with_count = !place.note && (list.lead || first.role == text_role::fact);
    for (list_item& item : list.items) {
      const bool is_last = &item == &list.items.back();
      const bool has_count = omitted > 0 && ends_with_count && is_last;
      cut_lines(std::min(place.most_lines, is_last ? last_lines : no_limit), item.content,
                !has_count  ? ""
                : list.lead ? fmt::format(" and {} more", omitted)
                            : fmt::format(" (+{} more)", omitted));
    }
    if (omitted == 0 || ends_with_count) return;
    list.items.push_back({{place.note ? place.note(kept.omitted())
                                      : counted(omitted, "more note") + ": see --verbose",
                           first.role == text_role::fact ? text_role::paragraph : first.role}});
  }

  // Appends `end`, which is never cut.
  void cut_lines(std::size_t most_lines, sheet_text& t, const std::string& end = "") const {
    const std::string whole = std::exchange(t.text, t.text + end);
    if (most_lines == no_limit) return;
    const bool has_hint = t.role != text_role::fact && whole_.in == language::english;
    const std::string dots = has_hint ? " ... (see --verbose)" : " ...";
    for (std::size_t columns = most_lines * width_;
         columns > 0 && text_lines(t, width_).size() > most_lines; --columns) {
      t.text = terminal_lines(whole, columns).front() + dots + end;
    }
  }

  std::size_t height_of(sheet shown) const {
    flatten(shown);
    return static_cast<std::size_t>(std::ranges::count(summary_text(shown, width_, {}), '\n'));
  }

  bool drop_one() {
    for (sheet_block* const block : blocks_of(whole_)) {
      if (!may_drop(*block)) continue;
      block->place.in = medium::none;
      return true;
    }
    return false;
  }

  // False if no block can be shorter.
  bool shorten_one(sheet& shown) {
    const std::vector<sheet_block*> originals = blocks_of(whole_), blocks = blocks_of(shown);
    std::vector<std::pair<std::size_t, std::size_t>> by_height;
    for (std::size_t i = 0; i < blocks.size(); ++i) {
      if (blocks[i]->place.level != priority::shortened) continue;
      by_height.emplace_back(height_of({.conclusion = {.blocks = {*blocks[i]}}}), i);
    }
    // Of equally tall blocks, the last is shortened. Facts end with the verdict, so there the
    // first.
    std::ranges::sort(by_height, std::greater{}, [&](const auto& entry) {
      const auto& [height, i] = entry;
      return std::pair(height, lines_of_last_fact(*blocks[i]) > 0 ? blocks.size() - i : i);
    });
    for (const auto& [height, i] : by_height) {
      // A list of facts loses the lines of its last item before the item itself.
      if (const std::size_t lines = lines_of_last_fact(*blocks[i]);
          lines > 1 && lines <= last_lines_[i]) {
        last_lines_[i] = lines - 1;
        return true;
      }
      if (height > 1 && tighten(*originals[i], entries_[i], height)) {
        last_lines_[i] = no_limit;
        return true;
      }
    }
    return false;
  }

  std::size_t lines_of_last_fact(const sheet_block& block) const {
    const auto* const list = std::get_if<sheet_list>(&block.content);
    if (list == nullptr || list->items.empty()) return 0;
    const sheet_text& last = list->items.back().content;
    return last.role == text_role::fact ? text_lines(last, width_).size() : 0;
  }

  static bool tighten(sheet_block& block, std::size_t entries, std::size_t height) {
    placement& place = block.place;
    const bool is_table = std::holds_alternative<sheet_table>(block.content);
    // The note on a single omitted row would take its line.
    if (entries > place.fewest && (!is_table || entries_in(block) > place.fewest + 1)) {
      place.most = entries - 1;
      return true;
    }
    if (is_table || place.most_lines <= 1) return false;
    place.most_lines = std::min(place.most_lines, height) - 1;
    return true;
  }

  sheet whole_;
  std::size_t width_;
  std::size_t height_;
  std::vector<std::size_t> entries_;     // the rows or items that laid_out() kept of each block
  std::vector<std::size_t> last_lines_;  // the most lines of each list's last item
};

}  // namespace

std::string sheet_summary(const sheet& s, std::size_t width, const style& look) {
  width = usable_width(s, width);
  return summary_text(summary_fitter(s, width).fitted(), width, look);
}

}  // namespace lockmark::report
