#include "harness/output/sheet/selection.hpp"

#include <algorithm>

#include "harness/base/lists.hpp"
#include "harness/output/sheet/parts.hpp"

namespace lockmark::report {
namespace {

template <class Sheet, class Visit>
void for_each_section(Sheet& s, Visit visit) {
  for (auto& section : s.sections) visit(section);
  visit(s.conclusion);
}

void keep_columns(medium shown, sheet_table& table) {
  for (std::size_t c = table.columns.size(); c-- > 0;) {
    if (!includes(table.columns[c].in, shown)) {
      remove_column(c, table);
    } else if (!includes(table.columns[c].ranges_in, shown)) {
      for (auto& row : table.rows) row[c].range.clear();
    }
  }
}

void use_brief_texts(sheet_block& block) {
  const auto use = [](auto& part) { part.text = part.brief.value_or(part.text); };
  if (auto* const text = std::get_if<sheet_text>(&block.content)) {
    use(*text);
  } else if (auto* const list = std::get_if<sheet_list>(&block.content)) {
    for (list_item& item : list->items) use(item.content);
  } else if (auto* const table = std::get_if<sheet_table>(&block.content)) {
    for (sheet_column& column : table->columns) column.name = column.brief.value_or(column.name);
    for (auto& row : table->rows) std::ranges::for_each(row, use);
  }
}

std::set<std::string> covered_ids(const sheet& s) {
  std::set<std::string> ids;
  for_each_section(s, [&ids](const sheet_section& section) {
    for (const sheet_block& block : section.blocks) {
      if (block.place.in == medium::none) continue;
      ids.insert(block.place.covers.begin(), block.place.covers.end());
      const auto* const table = std::get_if<sheet_table>(&block.content);
      if (table == nullptr) continue;
      for (const sheet_column& column : table->columns) ids.insert(column.covers);
      for (const auto& row : table->rows) {
        for (const sheet_cell& cell : row) ids.insert(cell.covers.begin(), cell.covers.end());
      }
    }
  });
  return ids;
}

void add_list_texts(sheet_list list, sheet_section& to) {
  if (list.items.empty()) return;
  if (list.lead) {
    list.lead->text += joined(list.items, [](const list_item& item) { return item.content.text; });
    return to.add(std::move(*list.lead));
  }
  for (list_item& item : list.items) to.add(std::move(item.content));
}

}  // namespace

std::vector<sheet_block*> blocks_of(sheet& s) {
  std::vector<sheet_block*> all;
  for_each_section(s, [&all](sheet_section& section) {
    for (sheet_block& block : section.blocks) all.push_back(&block);
  });
  return all;
}

void remove_column(std::size_t column, sheet_table& from) {
  const auto at = static_cast<std::ptrdiff_t>(column);
  for (auto& row : from.rows) row.erase(row.begin() + at);
  from.columns.erase(from.columns.begin() + at);
  if (column < from.key_columns) --from.key_columns;
}

std::optional<std::size_t> first_to_drop(const sheet_table& table) {
  const auto next = std::ranges::min_element(table.columns, {}, [](const sheet_column& c) {
    return std::pair(c.drop_order == 0, c.drop_order);
  });
  if (next->drop_order == 0) return std::nullopt;
  return next - table.columns.begin();
}

void keep_only(medium shown, sheet& s) {
  std::erase_if(s.sections, [shown](const sheet_section& section) {
    return !includes(section.in, shown) || (section.is_folded && shown == medium::summary);
  });
  for_each_section(s, [shown](sheet_section& section) {
    std::erase_if(section.blocks,
                  [shown](const sheet_block& block) { return !includes(block.place.in, shown); });
  });
  for (sheet_block* const block : blocks_of(s)) {
    if (auto* const table = std::get_if<sheet_table>(&block->content)) keep_columns(shown, *table);
    if (shown == medium::summary) use_brief_texts(*block);
  }
}

std::set<std::string> stated_ids(const sheet& s) {
  std::set<std::string> ids = covered_ids(s);
  for_each_section(s, [&ids](const sheet_section& section) {
    for (const sheet_block& block : section.blocks) {
      ids.insert(block.place.id);
      if (const auto* const list = std::get_if<sheet_list>(&block.content)) {
        for (const list_item& item : list->items) ids.insert(item.id);
      }
    }
  });
  ids.erase("");
  return ids;
}

void hide_repeats(sheet& s) {
  std::set<std::string> stated = covered_ids(s);
  const auto is_repeat = [&stated](const std::string& id) {
    return !id.empty() && !stated.insert(id).second;
  };
  for (sheet_block* const block : blocks_of(s)) {
    if (block->place.in == medium::none || is_repeat(block->place.id)) {
      block->place.in = medium::none;
    } else if (auto* const list = std::get_if<sheet_list>(&block->content)) {
      std::erase_if(list->items, [&](const list_item& item) { return is_repeat(item.id); });
    }
  }
}

void flatten(sheet& s) {
  for_each_section(s, [](sheet_section& section) {
    for (sheet_block& block : std::exchange(section.blocks, {})) {
      if (block.place.in == medium::none) continue;
      if (auto* const list = std::get_if<sheet_list>(&block.content)) {
        add_list_texts(std::move(*list), section);
      } else {
        section.blocks.push_back(std::move(block));
      }
    }
  });
}

sheet selected(sheet s, medium shown) {
  keep_only(shown, s);
  hide_repeats(s);
  flatten(s);
  return s;
}

std::vector<sheet_section> full_sections(sheet s, medium shown) {
  if (shown == medium::markdown) s.add_method(s.page_method);
  s.sections.emplace(s.sections.begin())->add_all(s.method, text_role::line);
  s = selected(std::move(s), shown);
  const bool is_first = s.starts_with_conclusion || (s.is_comment && shown == medium::markdown);
  s.sections.insert(is_first ? s.sections.begin() : s.sections.end(), std::move(s.conclusion));
  return std::move(s.sections);
}

}  // namespace lockmark::report
