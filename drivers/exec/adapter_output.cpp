#include "drivers/exec/adapter_output.hpp"

#include <fmt/format.h>

#include <vector>

#include "harness/base/strings.hpp"
#include "harness/base/utf8.hpp"

namespace lockmark::exec {
namespace {

// The cause is in the first lines of some languages, and in the last lines of others.
constexpr std::size_t lines_at_each_end = 15;
// Maven explains a missing artifact in one sentence of up to about 1,000 characters.
constexpr std::size_t longest_output_line = 2000;
constexpr std::size_t longest_thrown_error = 200;

std::string printable_line(std::string_view line) {
  line = line.substr(0, line.find_last_not_of(white_space) + 1);
  std::string shown{line};
  if (line.size() > longest_output_line) {
    constexpr std::size_t half = longest_output_line / 2;
    shown = fmt::format("{} ... {}", leading_bytes(line, half),
                        line.substr(leading_bytes(line, line.size() - half).size()));
  }
  for (char& c : shown) {
    if (c != '\t' && (static_cast<unsigned char>(c) < ' ' || c == '\x7f')) c = ' ';
  }
  return shown;
}

}  // namespace

std::string appended_output(std::string_view text) {
  std::vector<std::string_view> lines = split(text, '\n');
  std::erase_if(lines, [](std::string_view line) { return trimmed(line).empty(); });
  if (lines.empty()) return {};
  if (lines.size() == 1) return ": " + printable_line(trimmed(lines.front()));
  std::string shown = ":";
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (i == lines_at_each_end && lines.size() > (2 * lines_at_each_end) + 1) {
      shown += fmt::format("\n  ... ({} more lines)", lines.size() - (2 * lines_at_each_end));
      i = lines.size() - lines_at_each_end;
    }
    shown += "\n  " + printable_line(lines[i]);
  }
  return shown;
}

std::string thrown_error_line(std::string_view text) {
  std::size_t end = text.size();
  if (end > longest_thrown_error) {
    // A cut between words depends less on the length of the values before it.
    const std::size_t space = text.rfind(' ', longest_thrown_error);
    const bool is_near = space != text.npos && space > longest_thrown_error / 2;
    end = is_near ? space : leading_bytes(text, longest_thrown_error).size();
  }
  std::string line;
  for (const char c : text.substr(0, end)) {
    const auto byte = static_cast<unsigned char>(c);
    line += byte < ' ' || byte == 0x7f ? fmt::format("\\x{:02x}", byte) : std::string(1, c);
  }
  return end < text.size() ? fmt::format("{}... ({} bytes)", line, text.size()) : line;
}

}  // namespace lockmark::exec
