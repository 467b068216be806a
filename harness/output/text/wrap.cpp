#include "harness/output/text/wrap.hpp"

#include <algorithm>

#include "harness/base/utf8.hpp"
#include "harness/output/text/escape.hpp"

namespace lockmark::report {
namespace {

// Chinese punctuation is in the blocks at U+3000 and U+FF00, and must not start a line.
bool starts_with_ideograph(std::string_view utf8) {
  const auto lead = static_cast<unsigned char>(utf8.front());
  return lead >= 0xe4 && lead <= 0xe9;
}

// "45 us" and "3 %" stay on one line.
bool precedes_unit(std::string_view text, std::size_t space) {
  if (text[space - 1] < '0' || text[space - 1] > '9') return false;
  std::string_view word = text.substr(space + 1);
  word = word.substr(0, word.find_first_of(" .,;)"));
  return word == "ns" || word == "us" || word == "ms" || word == "s" || word == "%";
}

// The last break that leaves a line of at most `fits` bytes, or else the first one after that.
std::size_t line_end(std::string_view text, std::size_t fits) {
  const auto can_break = [text](std::size_t at) {
    if (text[at] == ' ') return !precedes_unit(text, at);
    return text[at - 1] != ' ' && starts_with_ideograph(text.substr(at));
  };
  for (std::size_t at = fits; at > 0; --at) {
    if (can_break(at)) return at;
  }
  std::size_t at = fits + 1;
  while (at < text.size() && !can_break(at)) ++at;
  return at;
}

// Splits at the spaces that are outside quotes.
std::vector<std::string> shell_words(std::string_view command) {
  std::vector<std::string> words(1);
  char quote = 0;
  bool is_escaped = false;
  for (const char c : command) {
    if (c == ' ' && quote == 0 && !is_escaped) {
      words.emplace_back();
      continue;
    }
    words.back() += c;
    if (!is_escaped && c == quote) {
      quote = 0;
    } else if (!is_escaped && quote == 0 && (c == '\'' || c == '"')) {
      quote = c;
    }
    is_escaped = !is_escaped && c == '\\' && quote != '\'';
  }
  return words;
}

}  // namespace

std::size_t display_width(std::string_view utf8) {
  std::size_t width = 0;
  while (!utf8.empty()) width += take_character(utf8).columns();
  return width;
}

std::string_view leading_columns(std::string_view utf8, std::size_t width) {
  std::size_t bytes = 0;
  for (std::string_view rest = utf8; !rest.empty(); bytes = utf8.size() - rest.size()) {
    const std::size_t columns = take_character(rest).columns();
    if (columns > width) break;
    width -= columns;
  }
  return utf8.substr(0, bytes);
}

std::vector<std::string> wrapped(std::string_view text, std::size_t width) {
  std::vector<std::string> lines;
  while (true) {
    const std::size_t fits = leading_columns(text, width).size();
    const std::size_t end = fits == text.size() ? fits : line_end(text, fits);
    lines.emplace_back(text.substr(0, end));
    if (end == text.size()) return lines;
    text.remove_prefix(text[end] == ' ' ? end + 1 : end);
  }
}

std::vector<std::string> terminal_lines(std::string_view text, std::size_t width) {
  width = std::max<std::size_t>(width, 2);
  std::vector<std::string> lines;
  for (const std::string& line : wrapped(terminal_text(text), width)) {
    std::string_view rest = line;
    do {
      lines.emplace_back(leading_columns(rest, width));
      rest.remove_prefix(lines.back().size());
    } while (!rest.empty());
  }
  return lines;
}

std::vector<std::string> command_lines(std::string_view text, std::string_view command,
                                       std::size_t width) {
  constexpr std::string_view continuation = " \\";
  std::vector<std::string> lines = terminal_lines(text, width);
  if (command.empty()) return lines;
  const std::vector<std::string> words = shell_words(terminal_text(command));
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::size_t reserved = i + 1 < words.size() ? continuation.size() : 0;
    if (lines.back().empty()) {
      lines.back() = words[i];
    } else if (display_width(lines.back()) + 1 + display_width(words[i]) + reserved <= width) {
      lines.back() += " " + words[i];
    } else {
      if (i > 0) lines.back() += continuation;
      lines.push_back("  " + words[i]);
    }
  }
  return lines;
}

}  // namespace lockmark::report
