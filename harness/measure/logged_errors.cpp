#include "harness/measure/logged_errors.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <map>
#include <utility>
#include <vector>

#include "harness/base/strings.hpp"

namespace lockmark::run {
namespace {

constexpr std::uintmax_t most_log_bytes = std::uintmax_t{16} << 20U;
constexpr std::size_t most_groups = 1000;
constexpr std::size_t longest_line = 2000;
// A level comes after a time and a thread's name at most, and a logger's name after the level.
constexpr std::size_t longest_header = 100;

constexpr std::array<std::string_view, 6> error_levels{"ERROR",    "FATAL",   "SEVERE",
                                                       "CRITICAL", "WARNING", "WARN"};
constexpr std::array<std::string_view, 3> harmless_levels{"INFO", "DEBUG", "TRACE"};
constexpr std::array<std::string_view, 6> error_words{"error", "exception", "fail",
                                                      "warn",  "panic",     "timed out"};

std::string_view without_source(std::string_view line) {
  const auto end = line.find("] ");
  return line.starts_with('[') && end != std::string_view::npos ? line.substr(end + 2) : line;
}

// An adapter library starts the trace of a failed call with the name of the call.
bool is_stack_trace(std::string_view line) {
  constexpr std::array starts{
      " ",         "\t",        "Caused by", "During handling", "The above exception",
      "acquire: ", "release: ", "renew: "};
  return std::ranges::any_of(starts, [line](const char* start) { return line.starts_with(start); });
}

// The message without the logger's header, or nothing if the line reports no error.
std::string_view error_in(std::string_view line) {
  if (is_stack_trace(line)) return {};
  const std::string_view header = line.substr(0, longest_header);
  for (const std::string_view level : error_levels) {
    const auto at = header.find(level);
    if (at == std::string_view::npos) continue;
    line.remove_prefix(at + level.size());
    const auto dash = line.substr(0, longest_header).find(" - ");
    return trimmed(dash == std::string_view::npos ? line : line.substr(dash), " \t\r:]-");
  }
  const auto is_in_header = [&](std::string_view level) { return header.contains(level); };
  if (std::ranges::any_of(harmless_levels, is_in_header)) return {};
  const std::string lower = lower_case(line);
  const auto is_in_line = [&](std::string_view word) { return lower.contains(word); };
  return std::ranges::any_of(error_words, is_in_line) ? trimmed(line) : std::string_view{};
}

// The words that have no digit: keys, ids, addresses and times all have one.
std::string pattern_of(std::string_view message) {
  std::string pattern;
  for (const std::string& word : words_in(message, " \t,:;=()[]{}'\"-")) {
    if (word.find_first_of("0123456789") == std::string::npos) pattern += word + ' ';
  }
  return pattern;
}

// An exception is often printed again with another prefix, such as the name of its wrapper.
bool repeats(std::string_view message, std::string_view earlier) {
  constexpr std::size_t compared = 40;
  if (earlier.ends_with("...")) earlier.remove_suffix(3);
  return !earlier.empty() &&
         message.contains(earlier.substr(earlier.size() - std::min(compared, earlier.size())));
}

}  // namespace

std::uintmax_t size_of_log(const std::string& file) {
  std::error_code missing;
  const std::uintmax_t size = std::filesystem::file_size(file, missing);
  return missing ? 0 : size;
}

std::string read_log(const std::string& file, std::uintmax_t from) {
  std::string text(std::min(std::max(size_of_log(file), from) - from, most_log_bytes), '\0');
  if (text.empty()) return text;
  std::ifstream in(file, std::ios::binary);
  in.seekg(static_cast<std::streamoff>(from));
  in.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<std::size_t>(in.gcount()));
  return text;
}

error_counts errors_in_log(std::string_view log, const error_counts& reported) {
  std::map<std::string, error_counts::entry> groups;  // by pattern
  std::string_view previous;
  std::string previous_pattern;
  for (const std::string_view line : split(log, '\n')) {
    const std::string_view message = error_in(without_source(line.substr(0, longest_line)));
    std::string pattern = pattern_of(message);
    const bool is_echo = pattern != previous_pattern && repeats(message, previous);
    previous = message;
    previous_pattern = pattern;
    if (message.empty() || is_echo) continue;
    if (groups.size() == most_groups && !groups.contains(pattern)) continue;
    error_counts::entry& group = groups[std::move(pattern)];
    if (group.count++ == 0) group.text = message;
  }
  std::vector<error_counts::entry> found;
  for (auto& named : groups) {
    const auto is_same = [&named](const auto& e) { return repeats(named.second.text, e.text); };
    if (std::ranges::none_of(reported.texts, is_same)) found.push_back(std::move(named.second));
  }
  // error_counts evicts its rarest text, so the most common ones are added last.
  std::ranges::stable_sort(found, {}, &error_counts::entry::count);
  error_counts counts;
  for (const error_counts::entry& group : found) counts.add(group.text, group.count);
  return counts;
}

}  // namespace lockmark::run
