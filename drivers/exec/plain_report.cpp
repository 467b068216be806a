#include "drivers/exec/plain_report.hpp"

#include <charconv>

#include "harness/base/strings.hpp"

namespace lockmark::exec {
namespace {

bool take_number(std::string_view& rest, std::uint64_t& number) {
  const auto [end, error] = std::from_chars(rest.data(), rest.data() + rest.size(), number);
  const auto digits = static_cast<std::size_t>(end - rest.data());
  // JSON allows no leading zero.
  if (error != std::errc{} || (digits > 1 && rest.front() == '0')) return false;
  rest.remove_prefix(digits);
  return true;
}

}  // namespace

std::optional<plain_report> read_plain_report(std::string_view line) {
  plain_report report;
  const bool has_head = take_prefix(line, R"({"id":)") && take_number(line, report.id) &&
                        take_prefix(line, R"(,"until":)") && take_number(line, report.until) &&
                        take_prefix(line, R"(,"events":[)");
  if (!has_head) return std::nullopt;
  while (line != "]}") {
    if (!report.values.empty() && !take_prefix(line, ",")) return std::nullopt;
    if (!take_number(line, report.values.emplace_back())) return std::nullopt;
  }
  return report;
}

}  // namespace lockmark::exec
