#include "harness/output/text/escape.hpp"

#include <algorithm>

#include "harness/base/utf8.hpp"

namespace lockmark::report {
namespace {

constexpr std::string_view replacement_character = "\xef\xbf\xbd";

// False for controls other than tabs and line breaks, for characters that reverse the text
// direction, and for those that XML forbids.
bool is_safe_character(const utf8_character& c) {
  const char32_t code = c.code.value_or(0);
  if (code == U'\t' || code == U'\n' || code == U'\r') return true;
  const bool changes_direction =
      (code >= 0x202a && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
  return c.is_printable() && !changes_direction && code != 0xfffe && code != 0xffff;
}

std::string without_controls(std::string_view text) {
  std::string safe;
  safe.reserve(text.size());
  while (!text.empty()) {
    const utf8_character next = take_character(text);
    safe += is_safe_character(next) ? next.bytes : replacement_character;
  }
  return safe;
}

// "<= 5 ms" is not an element, but "</details>" and "<b>" are.
bool begins_element(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '/' || c == '!' || c == '?';
}

bool is_ascii_alphanumeric(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

// Whether the text after an ampersand completes a reference such as "&lt;" or "&#42;".
bool completes_entity(std::string_view rest) {
  if (rest.starts_with('#')) rest.remove_prefix(1);
  while (!rest.empty() && is_ascii_alphanumeric(rest.front())) rest.remove_prefix(1);
  return rest.starts_with(';');
}

// Whether this character can be markup on GitHub or GitLab. The others stay unescaped, as in
// "for_update [rows=1]", because Markdown is also read as plain text.
bool is_markdown_syntax(std::string_view line, std::size_t at) {
  const char before = at > 0 ? line[at - 1] : ' ';
  const char after = at + 1 < line.size() ? line[at + 1] : ' ';
  switch (line[at]) {
    case '_': return !is_ascii_alphanumeric(before) || !is_ascii_alphanumeric(after);
    case '(': return before == ']';
    case ':': return before == ']' && line.starts_with('[');  // a link's definition
    case '#': return at + 1 == line.size();                   // the end of a heading
    case '&': return completes_entity(line.substr(at + 1));
    default: return std::string_view("\\|*`~$").find(line[at]) != std::string_view::npos;
  }
}

std::string fence_for(std::string_view text, std::string fence) {
  while (text.find(fence) != std::string_view::npos) fence += '`';
  return fence;
}

}  // namespace

std::string terminal_text(std::string_view text) {
  std::string line = without_controls(text);
  for (char& c : line) {
    if (c == '\t' || c == '\n' || c == '\r') c = ' ';
  }
  return line;
}

std::string markdown_text(std::string_view text) {
  const std::string line = terminal_text(text);
  std::string safe;
  for (std::size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if (is_markdown_syntax(line, i)) safe += '\\';
    if (c == '<' && begins_element(line[i + 1])) {
      safe += "&lt;";
    } else {
      safe += c;
    }
  }
  return safe;
}

std::string markdown_line(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
  const std::string safe = markdown_text(text);
  return safe.find_first_of("#+->=") == 0 ? "\\" + safe : safe;
}

std::string markdown_code(std::string_view text) {
  const std::string fence = fence_for(text, "`");
  const std::string blank = fence.size() > 1 ? " " : "";
  return fence + blank + terminal_text(text) + blank + fence;
}

std::string markdown_block(std::string_view text, std::string_view syntax) {
  const std::string fence = fence_for(text, "```");
  const bool ends = text.empty() || text.back() == '\n';
  return fence + std::string(syntax) + "\n" + without_controls(text) + (ends ? "" : "\n") + fence +
         "\n";
}

std::string markup_text(const std::string& text) {
  std::string safe;
  for (const char c : without_controls(text)) {
    switch (c) {
      case '&': safe += "&amp;"; break;
      case '<': safe += "&lt;"; break;
      case '>': safe += "&gt;"; break;
      case '"': safe += "&quot;"; break;
      case '\'': safe += "&apos;"; break;
      case '\r': safe += "&#13;"; break;
      default: safe += c;
    }
  }
  return safe;
}

std::string csv_text(std::string_view text) {
  std::string cell = without_controls(text);
  // Spreadsheets evaluate such a cell even if it is quoted. A leading apostrophe prevents that.
  const auto first = cell.find_first_not_of(" \t\r\n");
  if (first != std::string::npos && cell.find_first_of("=+-@") == first) cell.insert(0, "'");
  if (cell.find_first_of(",\"\r\n") == std::string::npos) return cell;
  std::string quoted = "\"";
  for (const char c : cell) quoted.append(c == '"' ? 2 : 1, c);
  return quoted + "\"";
}

}  // namespace lockmark::report
