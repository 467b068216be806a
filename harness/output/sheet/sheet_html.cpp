// A sheet as an HTML page, and the shell of all pages.
#include <algorithm>
#include <array>

#include "harness/output/sheet/parts.hpp"
#include "harness/output/sheet/selection.hpp"
#include "harness/output/sheet/shell.hpp"
#include "harness/output/text/escape.hpp"
#include "harness/output/text/formats.hpp"
#include "harness/output/verdict_view.hpp"

namespace lockmark::report {

namespace sheet_page {
extern const lockmark::templates::texts templates;
}

namespace {

constexpr std::size_t most_value_columns = 9;  // that fit the width of the page
constexpr std::size_t longest_unwrapped = 12;  // "up to 12.3 s"

std::string filled_markup(std::string_view name, const json& data) {
  return lockmark::templates::filled({sheet_page::templates, markup_text}, name, data);
}

const char* cell_class(tone shade) {
  return shade == tone::bad ? "alarm" : shade == tone::doubtful ? "doubt" : "plain";
}

json text_block(const sheet_text& t) {
  constexpr std::array roles{"paragraph", "headline", "item", "line", "note", "fact"};
  return {{"role", roles.at(static_cast<std::size_t>(t.role))},
          {"label", t.label},
          {"text", t.text},
          {"command", t.command}};
}

struct index_range {
  std::size_t first = 0;
  std::size_t end = 0;
};

double longest_bar(const sheet_table& table, index_range rows, std::size_t column) {
  double longest = 0;
  for (std::size_t r = rows.first; r < rows.end; ++r) {
    if (const auto& bar = table.rows[r][column].bar) {
      longest = std::max({longest, bar->value, bar->high});
    }
  }
  return longest;
}

// If one group has all the numbers, as the values of a sweep do, its columns share a scale.
double bar_scale(const sheet_table& table, index_range rows, std::size_t column) {
  const std::string& group = table.columns[column].group;
  double shared = 0;
  for (std::size_t c = 0; c < table.columns.size(); ++c) {
    if (group.empty() || (table.columns[c].is_number && table.columns[c].group != group)) {
      return longest_bar(table, rows, column);
    }
    shared = std::max(shared, longest_bar(table, rows, c));
  }
  return shared;
}

// Adds a cell's contents to the data of its column.
json cell_data(json data, const sheet_cell& cell, double longest) {
  const std::string text = cell.bar ? cell.text : cell.text + cell.range;
  data["text"] = text;
  data["is_short"] = text.size() <= longest_unwrapped;
  data["shade"] = cell_class(cell.shade);
  if (cell.bar) {
    data["bar"] = bar_drawing(*cell.bar, longest);
    data["range"] = cell.range;
  }
  if (cell.interval) data["interval"] = interval_drawing(*cell.interval);
  return data;
}

// Some rows, with the key columns and some value columns.
json table_part(const sheet_table& table, index_range rows, index_range values) {
  json data{{"heads", json::array()}, {"rows", json(rows.end - rows.first, json::object())}};
  for (std::size_t c = 0; c < values.end; ++c) {
    if (c >= table.key_columns && c < values.first) continue;
    const sheet_column& column = table.columns[c];
    const json head{{"group", column.group},
                    {"name", column.name},
                    {"is_number", column.is_number},
                    {"is_prose", column.is_prose},
                    {"is_key", c < table.key_columns}};
    data["heads"].push_back(head);
    const double longest = bar_scale(table, rows, c);
    for (std::size_t r = rows.first; r < rows.end; ++r) {
      data["rows"][r - rows.first]["cells"].push_back(cell_data(head, table.rows[r][c], longest));
    }
  }
  return data;
}

// Splits a wide table into parts of similar width.
void add_table_blocks(const sheet_table& table, json& blocks) {
  const std::size_t keys = table.key_columns;
  const std::size_t values = table.columns.size() - keys;
  // Prose needs the room of two columns.
  const auto prose = std::ranges::count_if(table.columns, &sheet_column::is_prose);
  const std::size_t parts =
      (values + static_cast<std::size_t>(prose) + most_value_columns - 1) / most_value_columns;
  for (index_range rows; rows.end < table.rows.size();) {
    rows = {rows.end, end_of_heading(table, rows.end)};
    for (std::size_t part = 0; part < parts; ++part) {
      json block;
      block["table"] = table_part(
          table, rows, {keys + values * part / parts, keys + values * (part + 1) / parts});
      if (part == 0) {
        block["table"]["caption"] =
            table.row_headings.empty() ? table.title : table.row_headings[rows.first];
      }
      blocks.push_back(std::move(block));
    }
  }
  if (!table.range_note.empty() && has_ranges(table)) {
    blocks.push_back(text_block({table.range_note, text_role::note}));
  }
  for (const std::string& note : table.notes) blocks.push_back(text_block({note, text_role::note}));
}

json blocks_data(const sheet_section& section) {
  json blocks = json::array();
  for (const sheet_block& block : section.blocks) {
    if (const auto* text = std::get_if<sheet_text>(&block.content)) {
      blocks.push_back(text_block(*text));
    } else if (const auto* table = std::get_if<sheet_table>(&block.content)) {
      add_table_blocks(*table, blocks);
    } else if (const auto* timeline = std::get_if<sheet_timeline>(&block.content)) {
      blocks.push_back({{"timeline", timeline_drawing(*timeline)}});
    } else if (const auto* sequence = std::get_if<sheet_sequence>(&block.content)) {
      blocks.push_back({{"sequence", sequence_drawing(*sequence)}});
    } else if (const auto* figure = std::get_if<sheet_figure>(&block.content)) {
      if (figure->markup) blocks.push_back({{"markup", figure->markup()}});
    } else if (json chart = chart_drawing(std::get<sheet_chart>(block.content)); !chart.is_null()) {
      // Adjacent charts share a grid.
      if (blocks.empty() || !blocks.back().contains("charts")) blocks.push_back(json::object());
      blocks.back()["charts"].push_back(std::move(chart));
    }
  }
  return blocks;
}

}  // namespace

const char* box_class(tone shade) {
  constexpr std::array classes{"plain", "good", "doubtful", "bad"};
  return classes.at(static_cast<std::size_t>(shade));
}

std::string html_document(const html_page& page) {
  const json data{{"lang", page.in == language::chinese ? "zh" : "en"},
                  {"title", page.title},
                  {"footer", page.footer},
                  {"style", page.style},
                  {"header", page.header},
                  {"main", page.main},
                  {"scripts", page.scripts}};
  return filled_markup("shell", data) + "\n";
}

std::string section_html(const sheet_section& section) {
  const sheet shown = selected({.conclusion = section}, medium::html);
  return filled_markup("sheet_blocks", {{"blocks", blocks_data(shown.conclusion)}});
}

html_page page_of(sheet s) {
  s.add_method(s.page_method);
  s.add_section(s.in == language::chinese ? "方法" : "Method", true)
      .add_all(s.method, text_role::line);
  s = selected(std::move(s), medium::html);
  json data{{"verdict", box_class(tone_of(s.verdict))}, {"conclusion", blocks_data(s.conclusion)}};
  for (const sheet_section& section : s.sections) {
    if (section.blocks.empty() && section.label.empty()) continue;
    data["sections"].push_back({{"heading", section.title},
                                {"badge", section.label},
                                {"badge_shade", box_class(section.label_shade)},
                                {"is_folded", section.is_folded},
                                {"starts_open", section.starts_open},
                                {"blocks", blocks_data(section)}});
  }
  return {.in = s.in, .title = s.title, .main = filled_markup("sheet", data)};
}

std::string sheet_html(const sheet& s) {
  return html_document(page_of(s));
}

}  // namespace lockmark::report
