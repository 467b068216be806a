// A sheet as Markdown.
#include <fmt/core.h>

#include "harness/base/lists.hpp"
#include "harness/output/sheet/parts.hpp"
#include "harness/output/sheet/selection.hpp"
#include "harness/output/text/escape.hpp"
#include "harness/output/text/markdown.hpp"

namespace lockmark::report {
namespace {

constexpr std::size_t plot_width = 80;

std::string with_emphasis(std::string escaped, const std::string& emphasis) {
  if (emphasis.empty()) return escaped;
  const std::string part = markdown_text(emphasis);
  const std::size_t at = escaped.find(part);
  return at == std::string::npos ? escaped : escaped.replace(at, part.size(), "**" + part + "**");
}

class markdown_writer {
 public:
  explicit markdown_writer(const sheet& s)
      : heading_(s.is_comment || s.markdown_title.empty() ? "###" : "##"),
        most_columns_(s.most_markdown_columns) {
    if (!s.markdown_title.empty()) add_heading(s.is_comment ? "###" : "#", s.markdown_title);
  }

  void add(const sheet_section& section) {
    if (section.blocks.empty()) return;
    // Markdown joins adjacent lists unless their bullets differ.
    bullet_ = is_in_list_ && section.title.empty() && bullet_ == "- " ? "* " : "- ";
    is_in_list_ = false;
    if (section.is_folded) {
      add_block(fmt::format("<details><summary>{}</summary>\n",
                            markup_text(terminal_text(section.title))));
    } else if (!section.title.empty()) {
      add_heading(heading_, section.title);
    }
    for (const sheet_block& block : section.blocks) {
      if (const auto* text = std::get_if<sheet_text>(&block.content)) {
        add_text(*text);
      } else if (const auto* table = std::get_if<sheet_table>(&block.content)) {
        add_wide_table(*table);
      } else if (const auto* timeline = std::get_if<sheet_timeline>(&block.content)) {
        add_plot(timeline->title, timeline_text(*timeline, plot_width));
      } else if (const auto* sequence = std::get_if<sheet_sequence>(&block.content)) {
        add_table(sequence_table(*sequence));
      } else if (const auto* figure = std::get_if<sheet_figure>(&block.content)) {
        if (figure->draw) add_plot("", joined(figure->draw(plot_width, {}), {}, "\n"));
      } else {
        add_chart(std::get<sheet_chart>(block.content));
      }
    }
    if (section.is_folded) add_block("</details>\n");
  }

  std::string finish() { return std::move(text_); }

 private:
  // Blocks are separated by blank lines, except for the items of a list.
  void add_block(const std::string& lines, bool is_item = false) {
    if (!text_.empty() && !(is_item && is_in_list_)) text_ += '\n';
    text_ += lines;
    is_in_list_ = is_item;
  }

  void add_heading(std::string_view level, const std::string& title) {
    add_block(fmt::format("{} {}\n", level, markdown_text(title)));
  }

  void add_text(const sheet_text& t) {
    if (t.role == text_role::fact) {
      const std::string start = t.label.empty() ? "  " : "- **" + markdown_text(t.label) + "**: ";
      return add_block(start + markdown_text(t.text) + "\n", true);
    }
    const bool is_item = t.role == text_role::item || t.role == text_role::line;
    std::string line = t.role == text_role::headline && t.emphasis.empty()
                           ? "**" + markdown_text(t.text) + "**"
                           : with_emphasis(markdown_line(t.text), t.emphasis);
    if (!t.command.empty()) line += " " + markdown_code(t.command);
    add_block((is_item ? bullet_ : "") + line + "\n", is_item);
  }

  // The columns that must stay continue in another table, after the key columns.
  void add_wide_table(sheet_table table) {
    while (table.columns.size() > most_columns_) {
      if (const std::optional<std::size_t> optional = first_to_drop(table)) {
        remove_column(*optional, table);
        continue;
      }
      sheet_table first = table;
      first.notes.clear();
      while (first.columns.size() > most_columns_) remove_column(most_columns_, first);
      add_table(first);
      for (std::size_t c = table.key_columns; c < most_columns_; ++c)
        remove_column(table.key_columns, table);
    }
    add_table(table);
  }

  void add_table(const sheet_table& table) {
    if (!table.title.empty()) add_text({table.title, text_role::headline});
    std::string lines = "|";
    std::string rule = "|";
    for (const sheet_column& c : table.columns) {
      lines += " " + markdown_text(c.group.empty() ? c.name : c.group + ": " + c.name) + " |";
      rule += c.is_number ? " ---: |" : " --- |";
    }
    lines += "\n" + rule + "\n";
    for (const auto& row : table.rows) {
      lines += "|";
      for (const sheet_cell& cell : row) {
        lines += " " + with_emphasis(markdown_text(cell.text + cell.range), cell.emphasis) + " |";
      }
      lines += "\n";
    }
    add_block(lines);
    if (!table.range_note.empty() && has_ranges(table)) add_text({table.range_note});
    for (const std::string& note : table.notes) add_text({note});
  }

  void add_chart(const sheet_chart& chart) {
    add_plot(chart.title + " (" + chart.x.title + ")", chart_text(chart, plot_width));
  }

  void add_plot(const std::string& title, const std::string& plot) {
    if (plot.empty()) return;
    if (!title.empty()) add_heading(heading_, title);
    add_block(markdown_block(plot, "text"));
  }

  std::string_view heading_;
  std::size_t most_columns_;
  std::string text_;
  std::string bullet_ = "- ";
  bool is_in_list_ = false;
};

}  // namespace

std::string sheet_markdown(const sheet& s) {
  markdown_writer out(s);
  for (const sheet_section& section : full_sections(s, medium::markdown)) out.add(section);
  return s.is_comment ? markdown_cut(out.finish()) : out.finish();
}

}  // namespace lockmark::report
