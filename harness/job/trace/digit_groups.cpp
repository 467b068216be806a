#include "harness/job/trace/digit_groups.hpp"

#include <algorithm>
#include <array>

namespace lockmark::trace {
namespace {

std::size_t leading_digits(std::string_view text) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  return static_cast<std::size_t>(std::ranges::find_if_not(text, is_digit) - text.begin());
}

}  // namespace

std::optional<grouped_number> parse_grouped(std::string_view text) {
  constexpr std::array<std::string_view, 7> separators{".",      ",",      " ",     "'",
                                                       "\u00a0", "\u202f", "\u2019"};
  const std::size_t head = leading_digits(text);
  if (head == 0 || head > 3 || text.front() == '0') return std::nullopt;
  std::string_view rest = text.substr(head);
  std::string_view separator;
  for (const std::string_view s : separators) {
    if (rest.starts_with(s)) separator = s;
  }
  if (separator.empty()) return std::nullopt;
  std::string plain{text.substr(0, head)};
  int groups = 0;
  for (; rest.starts_with(separator); ++groups) {
    rest.remove_prefix(separator.size());
    if (leading_digits(rest) != 3) return std::nullopt;
    plain += rest.substr(0, 3);
    rest.remove_prefix(3);
  }
  const bool has_fraction = rest.size() > 1 && (rest.front() == '.' || rest.front() == ',') &&
                            leading_digits(rest.substr(1)) == rest.size() - 1;
  if (!rest.empty() && !has_fraction) return std::nullopt;
  const char mark = separator == "." || separator == "," ? separator.front() : ' ';
  return grouped_number{.mark = mark,
                        .is_certain = groups > 1 || has_fraction || mark == ' ',
                        .plain = plain.append(rest)};
}

}  // namespace lockmark::trace
