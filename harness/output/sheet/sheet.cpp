#include "harness/output/sheet/sheet.hpp"

namespace lockmark::report {

std::string sentence_of(const message& m, language in) {
  return text_of(m, in) + (in == language::chinese ? "。" : ".");
}

void sheet_section::add(sheet_text text, placement place) {
  blocks.push_back({std::move(text), std::move(place)});
}

void sheet_section::add_list(sheet_list list, placement place) {
  blocks.push_back({std::move(list), std::move(place)});
}

void sheet_section::add_table(sheet_table table, placement place) {
  blocks.push_back({std::move(table), std::move(place)});
}

void sheet_section::add_chart(sheet_chart chart, placement place) {
  blocks.push_back({std::move(chart), std::move(place)});
}

void sheet_section::add_timeline(sheet_timeline timeline, placement place) {
  blocks.push_back({std::move(timeline), std::move(place)});
}

void sheet_section::add_sequence(sheet_sequence sequence, placement place) {
  blocks.push_back({std::move(sequence), std::move(place)});
}

void sheet_section::add_figure(sheet_figure figure, placement place) {
  blocks.push_back({std::move(figure), std::move(place)});
}

void sheet_section::cover(std::vector<std::string> ids, medium shown) {
  add_list({}, {.in = shown, .covers = std::move(ids)});
}

void sheet_section::append(const sheet_section& other, medium shown) {
  for (sheet_block block : other.blocks) {
    block.place.in = block.place.in & other.in & shown;
    if (block.place.in != medium::none) blocks.push_back(std::move(block));
  }
}

void sheet_section::add_all(const std::vector<std::string>& texts, text_role role,
                            placement place) {
  sheet_list list;
  for (const std::string& text : texts) list.items.push_back({{text, role}});
  if (!texts.empty()) add_list(std::move(list), std::move(place));
}

sheet_section& sheet::add_section(std::string heading, bool is_folded, medium shown_in) {
  sections.push_back({std::move(heading), is_folded, {}, shown_in});
  return sections.back();
}

}  // namespace lockmark::report
