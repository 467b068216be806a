#include "runner/console/terminal.hpp"

#include <fmt/core.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <string_view>

#include "harness/output/sheet/sheet.hpp"
#include "harness/output/text/wrap.hpp"
#include "runner/console/standard_streams.hpp"

namespace lockmark::cli {
namespace {

constexpr std::size_t narrowest = 20;
constexpr std::size_t without_terminal = 200;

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

screen screen_for(bool terminal, const char* term, const char* no_color) {
  const std::string_view kind = term == nullptr ? "" : term;
  const bool able = terminal && !kind.empty() && kind != "dumb";
  const bool forbidden = no_color != nullptr && *no_color != '\0';
  return {able, able && !forbidden};
}

screen screen_of(std::FILE* stream) {
  return screen_for(isatty(descriptor_of(stream)) == 1, std::getenv("TERM"),
                    std::getenv("NO_COLOR"));
}

report::style style_of(const screen& s) {
  if (!s.colours) return {};
  return {"\033[32m", "\033[33m", "\033[31m", "\033[0m"};
}

void print_result(std::string_view text) {
  std::fwrite(text.data(), 1, text.size(), stdout);
  std::fflush(stdout);
}

void print_message(const std::string& text) {
  const bool wraps = isatty(STDERR_FILENO) == 1 && text.size() > width_of(stderr) &&
                     text.find('\n') == std::string::npos;
  for (const std::string& line :
       wraps ? report::wrapped(text, width_of(stderr)) : std::vector{text}) {
    fmt::print(stderr, "{}\n", line);
  }
}

bool share_destination(std::FILE* one, std::FILE* other) {
  struct stat first{}, second{};
  return fstat(descriptor_of(one), &first) == 0 && fstat(descriptor_of(other), &second) == 0 &&
         first.st_dev == second.st_dev && first.st_ino == second.st_ino;
}

bool ask_yes_or_no(std::string_view question) {
  fmt::print(stderr, "{} [y/N] ", question);
  std::string reply;
  std::getline(std::cin, reply);
  return reply == "y" || reply == "Y" || reply == "yes" || reply == "Yes";
}

bool& always_brief() {
  static bool is_set = false;
  return is_set;
}

bool is_brief(std::FILE* stream, bool verbose) {
  return !verbose && (always_brief() || isatty(descriptor_of(stream)) == 1);
}

void print_detail(const std::string& text, bool verbose) {
  if (!is_brief(stderr, verbose)) print_message(text);
}

void print_unless_in_summary(const std::string& text, bool verbose) {
  print_detail(text, verbose || !is_brief(stdout, verbose));
}

std::string rendered(const report::output& result, std::string_view format, bool verbose) {
  return report::render(result, format,
                        {width_of(stdout), style_of(screen_of(stdout)), is_brief(stdout, verbose)});
}

std::string page_format(const std::string& asked) {
  if (!asked.empty()) return asked;
  return is_brief(stdout, false) ? "text" : "md";
}

std::size_t width_of(std::FILE* stream) {
  winsize size{};
  if (ioctl(descriptor_of(stream), TIOCGWINSZ, &size) != 0 || size.ws_col == 0)
    return without_terminal;
  return std::max<std::size_t>(size.ws_col, narrowest);
}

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
