#include "harness/job/pasted_yaml.hpp"

#include <sstream>

namespace lockmark::config {
namespace {

// Moves leading `blanks` and no-break spaces from `line` to `out`, the latter as plain spaces.
void move_blanks(std::string_view& line, std::string_view blanks, std::string& out) {
  constexpr std::string_view no_break_space = "\u00a0";
  while (!line.empty()) {
    const bool no_break = line.starts_with(no_break_space);
    if (!no_break && blanks.find(line.front()) == blanks.npos) return;
    out += no_break ? ' ' : line.front();
    line.remove_prefix(no_break ? no_break_space.size() : 1);
  }
}

void append_repaired_line(std::string_view line, std::string& out) {
  move_blanks(line, " -", out);
  const std::size_t colon = line.find_first_of(":\"'");
  if (colon != line.npos && line[colon] == ':') {
    out += line.substr(0, colon + 1);
    line.remove_prefix(colon + 1);
    move_blanks(line, "", out);
  }
  out += line;
}

}  // namespace

std::string repair_pasted_yaml(std::string yaml) {
  if (yaml.find('\0') != yaml.npos) return yaml;  // UTF-16 or UTF-32, which yaml-cpp decodes
  for (std::size_t at = yaml.find('\r'); at != yaml.npos; at = yaml.find('\r', at + 1)) {
    if (yaml[at + 1] != '\n') yaml[at] = '\n';
  }
  const bool fenced = yaml.find("```") == yaml.find_first_not_of("\r\n");
  std::string repaired;
  std::istringstream lines(yaml);
  for (std::string line; std::getline(lines, line);) {
    if (!fenced || !line.starts_with("```")) append_repaired_line(line, repaired);
    if (!lines.eof()) repaired += '\n';
  }
  return repaired;
}

std::optional<int> first_tab_indented_line(const std::string& yaml) {
  std::istringstream lines(yaml);
  int number = 1;
  for (std::string line; std::getline(lines, line); ++number) {
    const std::size_t content = line.find_first_not_of(" \t\r");
    if (content != line.npos && line[content] != '#' && line.find('\t') < content) return number;
  }
  return std::nullopt;
}

}  // namespace lockmark::config
