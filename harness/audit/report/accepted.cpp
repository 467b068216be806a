#include "harness/audit/report/accepted.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/base/errors.hpp"
#include "harness/base/glob.hpp"

namespace lockmark::audit {

std::vector<std::string> read_accepted(std::string_view text, std::string_view file) {
  constexpr std::string_view blanks = " \t";
  constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";
  constexpr std::string_view allowed = "abcdefghijklmnopqrstuvwxyz0123456789.-*?[]";
  if (text.starts_with(byte_order_mark)) text.remove_prefix(byte_order_mark.size());
  std::vector<std::string> patterns;
  for (std::size_t number = 1; !text.empty(); ++number) {
    std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    const std::size_t line_break = text.substr(line.size()).starts_with("\r\n") ? 2 : 1;
    text.remove_prefix(std::min(line.size() + line_break, text.size()));
    line = line.substr(0, line.find('#'));
    line.remove_prefix(std::min(line.find_first_not_of(blanks), line.size()));
    line = line.substr(0, line.find_last_not_of(blanks) + 1);
    if (line.find_first_not_of(allowed) != std::string_view::npos) {
      throw usage_error(
          "{}, line {}: expected one case id or pattern in UTF-8, such as acquire.reset.*; start a "
          "comment with #",
          file, number);
    }
    if (!line.empty()) patterns.emplace_back(line);
  }
  return patterns;
}

void apply_accepted(audit_result& r, const std::vector<std::string>& patterns) {
  for (const std::string& pattern : patterns) {
    bool has_run = false;
    bool is_needed = false;
    for (case_result& c : r.cases) {
      if (!matches_glob(pattern, c.id)) continue;
      has_run = true;
      c.is_accepted = c.shown.is == verdict::fail;
      is_needed = is_needed || c.is_accepted || c.shown.is == verdict::inconclusive;
    }
    if (has_run && !is_needed) {
      r.notes.push_back(fmt::format("{} no longer fails, so it need not be accepted", pattern));
    }
  }
}

std::string accepted_text(const audit_result& r) {
  std::string text = "# lockmark audit --accept FILE does not fail on these cases.\n";
  for (const case_result& c : r.cases) {
    if (c.shown.is == verdict::fail) text += fmt::format("{}  # {}\n", c.id, c.shown.finding);
  }
  return text;
}

}  // namespace lockmark::audit
