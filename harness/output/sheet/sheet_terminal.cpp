// A sheet as text for a terminal.
#include <algorithm>

#include "harness/output/sheet/parts.hpp"
#include "harness/output/text/wrap.hpp"

namespace lockmark::report {
namespace {

class terminal_writer {
 public:
  terminal_writer(const sheet& s, std::size_t width, const style& look)
      : in_(s.in), is_brief_(s.is_brief), width_(std::max<std::size_t>(width, 20)), look_(look) {}

  void add(const sheet_section& section) {
    if (section.blocks.empty()) return;
    add_blank_line();
    if (!section.title.empty()) add_text({section.title});
    for (const sheet_block& block : section.blocks) {
      if (const auto* text = std::get_if<sheet_text>(&block)) {
        const bool is_footnote = text->role == text_role::note && &block != &section.blocks.front();
        if (is_brief_ && is_footnote && text_.ends_with("\n\n")) text_.pop_back();
        add_text(*text);
        continue;
      }
      if (&block != &section.blocks.front()) add_blank_line();
      if (const auto* table = std::get_if<sheet_table>(&block)) {
        text_ += terminal_table(*table, width_, in_, look_);
      } else if (const auto* timeline = std::get_if<sheet_timeline>(&block)) {
        if (!timeline->title.empty()) add_text({timeline->title});
        text_ += timeline_text(*timeline, width_, look_);
      } else {
        add_chart(std::get<sheet_chart>(block));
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
    constexpr std::size_t widest_small_print = 100;
    const bool is_small_print = t.role == text_role::line || t.role == text_role::note;
    const std::size_t hanging = is_small_print || t.role == text_role::item ? 2 : 0;
    const std::size_t width = is_small_print ? std::min(width_, widest_small_print) : width_;
    std::string margin = std::string(t.indent, ' ') + (t.role == text_role::item ? "- " : "");
    for (const std::string& line : command_lines(t.text, t.command, width - t.indent - hanging)) {
      text_ += margin + look_.paint(line, t.shade) + '\n';
      margin.assign(t.indent + hanging, ' ');
    }
  }

  void add_chart(const sheet_chart& chart) {
    const std::string plot = chart_text(chart, width_);
    if (plot.empty()) return;
    add_text({chart.title + " (" + chart.x.title + ")"});
    text_ += plot + '\n';
  }

  language in_;
  bool is_brief_;
  std::size_t width_;
  const style& look_;
  std::string text_;
};

}  // namespace

std::string sheet_terminal(const sheet& s, std::size_t width, const style& look) {
  terminal_writer out(s, width, look);
  if (s.is_brief) {
    for (const sheet_section& section : s.sections) {
      if (!section.is_folded) out.add(section);
    }
    out.add(s.conclusion);
    return out.finish();
  }
  if (s.starts_with_conclusion) out.add(s.conclusion);
  sheet_section method;
  method.add_all(s.method, text_role::line);
  out.add(method);
  for (const sheet_section& section : s.sections) out.add(section);
  if (!s.starts_with_conclusion) out.add(s.conclusion);
  return out.finish();
}

}  // namespace lockmark::report
