// A sheet as text for a terminal.
#include <fmt/core.h>

#include <algorithm>

#include "harness/base/strings.hpp"
#include "harness/output/sheet/parts.hpp"
#include "harness/output/sheet/selection.hpp"
#include "harness/output/text/escape.hpp"
#include "harness/output/text/wrap.hpp"

namespace lockmark::report {
namespace {

constexpr std::size_t narrowest_sheet = 20;
constexpr std::size_t widest_small_print = 100;

// Leaves a few columns for the text, however wide its margin is.
std::size_t room_beside(std::size_t margin, std::size_t width) {
  constexpr std::size_t least_room = 4;
  return std::max(width, margin + least_room) - margin;
}

std::vector<std::string> unindented_lines(const sheet_text& t, std::size_t room) {
  if (!t.keeps_line_breaks) return command_lines(t.text, t.command, room);
  std::vector<std::string> lines;
  for (const std::string_view line : split(t.text, '\n'))
    std::ranges::move(terminal_lines(line, room), std::back_inserter(lines));
  return lines;
}

class terminal_writer {
 public:
  terminal_writer(language in, bool is_summary, std::size_t width, const style& look)
      : in_(in), is_summary_(is_summary), width_(width), look_(look) {}

  void add(const sheet_section& section) {
    if (section.blocks.empty()) return;
    add_blank_line();
    if (!section.title.empty()) add_text({section.title});
    for (const sheet_block& block : section.blocks) {
      const bool is_first = &block == &section.blocks.front();
      if (const auto* text = std::get_if<sheet_text>(&block.content)) {
        is_first ? add_text(*text) : add_following_text(*text);
        continue;
      }
      if (const auto* figure = std::get_if<sheet_figure>(&block.content)) {
        add_figure(*figure);
        continue;
      }
      if (const auto* sequence = std::get_if<sheet_sequence>(&block.content)) {
        add_lines(sequence->indent,
                  sequence_lines(*sequence, room_beside(sequence->indent, width_)));
        continue;
      }
      if (!is_first) add_blank_line();
      if (const auto* table = std::get_if<sheet_table>(&block.content)) {
        text_ += terminal_table(*table, width_, in_, look_);
        for (const std::string& note : table->notes) add_following_text({note, text_role::note});
      } else if (const auto* timeline = std::get_if<sheet_timeline>(&block.content)) {
        if (!timeline->title.empty()) add_text({timeline->title});
        text_ += timeline_text(*timeline, width_, look_);
      } else {
        add_chart(std::get<sheet_chart>(block.content));
      }
    }
  }

  std::string finish() {
    while (text_.ends_with("\n\n")) text_.pop_back();
    return std::move(text_);
  }

 private:
  void add_blank_line() {
    if (!text_.empty() && !text_.ends_with("\n\n")) text_ += '\n';
  }

  void add_text(const sheet_text& t) {
    for (const std::string& line : text_lines(t, width_, look_)) text_ += line + '\n';
  }

  // The summary saves the blank line between a table and its footnotes.
  void add_following_text(const sheet_text& t) {
    if (is_summary_ && t.role == text_role::note && text_.ends_with("\n\n")) text_.pop_back();
    add_text(t);
  }

  void add_figure(const sheet_figure& figure) {
    if (figure.draw)
      add_lines(figure.indent, figure.draw(room_beside(figure.indent, width_), look_));
  }

  void add_lines(std::size_t indent, const std::vector<std::string>& lines) {
    for (const std::string& line : lines) text_ += std::string(indent, ' ') + line + '\n';
  }

  void add_chart(const sheet_chart& chart) {
    const std::string plot = chart_text(chart, width_);
    if (plot.empty()) return;
    add_text({chart.title + " (" + chart.x.title + ")"});
    text_ += plot + '\n';
  }

  language in_;
  bool is_summary_;
  std::size_t width_;
  const style& look_;
  std::string text_;
};

}  // namespace

std::size_t usable_width(const sheet& s, std::size_t width) {
  return std::max(std::min(width, s.most_columns), narrowest_sheet);
}

std::vector<std::string> text_lines(const sheet_text& t, std::size_t width, const style& look) {
  const bool is_small_print = t.role == text_role::line || t.role == text_role::note;
  if (is_small_print) width = std::min(width, widest_small_print);
  const std::size_t hanging = is_small_print || t.role == text_role::item ? 2 : t.label_width;
  // A label that is too long pushes the first line to the right.
  const std::string label =
      t.label.empty() ? "" : fmt::format("{:<{}}", terminal_text(t.label) + " ", hanging);
  std::string margin(t.indent, ' ');
  margin += t.role == text_role::item ? "- "
            : label.empty()           ? std::string(t.label_width, ' ')
                                      : look.paint(label, t.label_shade);
  std::vector<std::string> lines =
      unindented_lines(t, room_beside(t.indent + std::max(hanging, label.size()), width));
  for (std::string& line : lines) {
    line = margin + look.paint(line, t.shade);
    margin.assign(t.indent + hanging, ' ');
  }
  return lines;
}

std::string summary_text(const sheet& s, std::size_t width, const style& look) {
  terminal_writer out(s.in, true, width, look);
  for (const sheet_section& section : s.sections) out.add(section);
  out.add(s.conclusion);
  return out.finish();
}

std::string sheet_terminal(const sheet& s, std::size_t width, const style& look) {
  terminal_writer out(s.in, false, usable_width(s, width), look);
  for (const sheet_section& section : full_sections(s, medium::text)) out.add(section);
  return out.finish();
}

}  // namespace lockmark::report
