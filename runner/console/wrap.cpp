#include "runner/console/wrap.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>

#include "harness/output/sheet/sheet.hpp"
#include "harness/output/text/text.hpp"
#include "runner/console/terminal.hpp"

namespace lockmark::cli {
namespace {

std::string wrap_last_column(std::string_view entry, std::size_t width) {
  if (entry.starts_with("  lockmark ")) return std::string(entry);
  constexpr std::size_t narrowest_column = 20;
  const std::size_t gap = entry.rfind("  ");
  const std::size_t indent = gap == std::string_view::npos ? 0 : gap + 2;
  const std::size_t room = std::max(width, indent + narrowest_column) - indent;
  const auto lines = report::wrapped(entry.substr(indent), room);
  const std::string separator = fmt::format("\n{}", std::string(indent, ' '));
  return fmt::format("{}{}", entry.substr(0, indent), fmt::join(lines, separator));
}

}  // namespace

std::string wrap_columns(std::string_view text, std::size_t width) {
  std::string result;
  for (auto end = text.find('\n'); end != std::string_view::npos; end = text.find('\n')) {
    result += wrap_last_column(text.substr(0, end), width);
    result += '\n';
    text.remove_prefix(end + 1);
  }
  return result + wrap_last_column(text, width);
}

void print_columns(std::string_view text) {
  const bool terminal = isatty(STDOUT_FILENO) == 1;
  print_result(terminal ? wrap_columns(text, width_of(stdout)) : std::string(text));
}

void print_listing(const report::sheet& summary, std::string_view full, bool verbose) {
  if (!is_brief(stdout, verbose)) return print_columns(full);
  print_result(report::sheet_summary(summary, width_of(stdout)));
}

}  // namespace lockmark::cli
