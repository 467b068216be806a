// The rules about text, size, clocks and processes; includes.cpp has those about includes.
#include "tools/tidy/rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "tools/tidy/graph.hpp"
#include "tools/tidy/text.hpp"

namespace lockmark::tidy {
namespace {

// In visible columns: counts every byte of UTF-8 except continuation bytes.
int columns(std::string_view line) {
  return static_cast<int>(std::ranges::count_if(
      line, [](char c) { return (static_cast<unsigned char>(c) & 0xC0U) != 0x80U; }));
}

bool is_header(std::string_view path) {
  return path.ends_with(".hpp");
}

// The first line says what the file is. A .cpp that only implements a header starts with an
// include.
void check_opening(std::string_view path, std::string_view text, std::vector<violation>& found) {
  const bool comment = text.starts_with("//");
  if (is_header(path) && !comment) {
    found.push_back({std::string{path}, 1,
                     "a header opens with a comment: say what it is and what it does not do"});
  }
  if (!is_header(path) && !comment && !text.starts_with("#include")) {
    found.push_back({std::string{path}, 1,
                     "a file opens with a comment that says what it is, or with its includes"});
  }
  if (is_header(path) && text.find("\n#pragma once\n") == std::string_view::npos) {
    found.push_back({std::string{path}, 1, "a header has #pragma once, after its comment"});
  }
}

void check_sizes(std::string_view path, std::string_view code, std::vector<violation>& found) {
  for (const function_extent& f : functions(code)) {
    if (f.lines <= max_function_lines) continue;
    found.push_back(
        {std::string{path}, f.first_line,
         fmt::format("{} has {} lines, {} are allowed; give its steps names of their own", f.name,
                     f.lines, max_function_lines)});
  }
}

// All timed code must be testable with the simulated clock.
void check_clocks(std::string_view path, std::string_view code, std::vector<violation>& found) {
  if (path.starts_with("harness/base/time/")) return;
  constexpr std::array<std::string_view, 10> readers = {"steady_clock::now",
                                                        "system_clock::now",
                                                        "high_resolution_clock",
                                                        "clock_gettime",
                                                        "clock_nanosleep",
                                                        "gettimeofday",
                                                        "nanosleep",
                                                        "usleep",
                                                        "this_thread::sleep_for",
                                                        "this_thread::sleep_until"};
  int number = 0;
  for (const std::string_view line : lines_of(code)) {
    ++number;
    for (const std::string_view reader : readers) {
      if (find_word(line, reader) == std::string_view::npos) continue;
      found.push_back(
          {std::string{path}, number,
           fmt::format("uses {}; only harness/base/time reads a clock or sleeps: take a "
                       "time::clock, and wait with a loop's timers",
                       reader)});
    }
  }
}

// Whether the line calls this free function, rather than a member with the same name.
bool calls_function(std::string_view line, std::string_view name) {
  for (auto at = find_word(line, name); at != line.npos; at = find_word(line, name, at + 1)) {
    const std::string_view before = line.substr(0, at);
    const bool is_member = before.ends_with('.') || before.ends_with("->");
    if (!is_member && line.substr(at + name.size()).starts_with('(')) return true;
  }
  return false;
}

// Code between fork and exec is easy to get wrong in a program with threads.
void check_process_starts(std::string_view path, std::string_view code,
                          std::vector<violation>& found) {
  const bool is_exempt = path == "harness/base/process/child_process.cpp" || is_for_tests(path);
  if (is_exempt) return;
  constexpr auto starters = std::to_array<std::string_view>(
      {"fork", "vfork", "forkpty", "clone", "daemon", "execl", "execle", "execlp", "execv",
       "execve", "execveat", "execvp", "execvpe", "fexecve", "posix_spawn", "posix_spawnp", "popen",
       "system"});
  int number = 0;
  for (const std::string_view line : lines_of(code)) {
    ++number;
    for (const std::string_view starter : starters) {
      if (!calls_function(line, starter)) continue;
      found.push_back(
          {std::string{path}, number,
           fmt::format("calls {}; start processes with harness/base/process/child_process.hpp",
                       starter)});
    }
  }
}

// GCC 16 skips such a condition at a `continue`, so the loop runs again without checking it.
void check_conditions(std::string_view path, std::string_view code, std::vector<violation>& found) {
  int number = 0;
  for (const std::string_view line : lines_of(code)) {
    ++number;
    const auto end_of_body = line.find("} while (");
    if (end_of_body == line.npos || line.find("co_await", end_of_body) == line.npos) continue;
    found.push_back({std::string{path}, number,
                     "awaits in the condition of a do loop, which GCC skips at a continue: "
                     "await in the body"});
  }
}

}  // namespace

std::string text_of(const violation& v) {
  return fmt::format("{}:{}: {}", v.path, v.line, v.what);
}

std::vector<violation> check_text(std::string_view path, std::string_view text) {
  // Split in two, because this file is checked as well.
  constexpr std::array<std::string_view, 2> notes = {
      "TO"
      "DO",
      "FIX"
      "ME"};
  const bool is_go = path.ends_with(".go.in");  // gofmt indents with tabs
  std::vector<violation> found;
  int number = 0;
  for (const std::string_view line : lines_of(text)) {
    ++number;
    const auto report = [&](std::string what) {
      found.push_back({std::string{path}, number, std::move(what)});
    };
    if (!is_go && line.find('\t') != line.npos) report("has a tab; indent with blanks");
    if (columns(line) > max_columns) {
      report(fmt::format("has {} columns, {} are allowed; break the line", columns(line),
                         max_columns));
    }
    for (const std::string_view note : notes) {
      if (find_word(line, note) == std::string_view::npos) continue;
      report(fmt::format("has a {}; do it, or file an issue", note));
    }
  }
  return found;
}

std::vector<violation> check_code(std::string_view path, std::string_view text) {
  const std::string code = code_only(text);
  std::vector<violation> found = check_includes(path, text);
  check_opening(path, text, found);
  check_sizes(path, code, found);
  check_clocks(path, code, found);
  check_process_starts(path, code, found);
  check_conditions(path, code, found);
  std::ranges::move(check_findings(path, text), std::back_inserter(found));
  std::ranges::move(check_verdicts(path, text), std::back_inserter(found));
  return found;
}

}  // namespace lockmark::tidy
