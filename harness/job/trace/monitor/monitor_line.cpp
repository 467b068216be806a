#include "harness/job/trace/monitor/monitor_line.hpp"

#include <algorithm>
#include <charconv>
#include <ranges>

#include "harness/base/strings.hpp"
#include "harness/job/trace/values.hpp"

namespace lockmark::trace {
namespace {

// Consumes a word in double quotes. Escapes only have to stay distinct, so most are kept.
std::optional<std::string> take_monitor_word(std::string_view& text) {
  if (!text.starts_with('"')) return std::nullopt;
  std::string word;
  for (std::size_t i = 1; i < text.size(); ++i) {
    if (text[i] == '"') {
      text = trimmed(text.substr(i + 1));
      return word;
    }
    const std::string_view rest = text.substr(i);
    unsigned char byte = 0;
    if (rest.starts_with("\\\"") || rest.starts_with("\\\\")) {
      word += text[++i];
    } else if (rest.starts_with("\\x") && rest.size() > 4 &&
               std::from_chars(&rest[2], &rest[4], byte, 16).ptr == &rest[4]) {
      word += static_cast<char>(byte);
      i += 3;
    } else {
      word += text[i];
    }
  }
  return std::nullopt;
}

}  // namespace

bool parse_monitor_line(std::string_view text, monitor_line& to) {
  text = trimmed(text, " +");
  const std::size_t open = text.find(" [");
  const std::size_t close = text.find("] \"", open);
  if (close == std::string_view::npos || !parse_plain_number(text.substr(0, open))) return false;
  const auto time = parse_time(text.substr(0, open), {.unit = std::chrono::seconds{1}});
  const std::string_view source = text.substr(open + 2, close - open - 2);
  const std::size_t space = source.find(' ');
  if (!time || space == std::string_view::npos) return false;
  to.time_ns = time->ns;
  to.database = source.substr(0, space);
  to.client = source.substr(space + 1);
  to.words.clear();
  for (text.remove_prefix(close + 2); !text.empty();) {
    auto word = take_monitor_word(text);
    if (!word) return false;
    to.words.push_back(to.words.empty() ? lower_case(*word) : std::move(*word));
  }
  return true;
}

std::optional<duration> lease_of(std::string_view text, bool in_seconds) {
  const auto number = parse_plain_number(text);
  if (!number || *number > 1e9L) return std::nullopt;
  return std::chrono::milliseconds{static_cast<std::int64_t>(*number * (in_seconds ? 1000 : 1))};
}

std::optional<duration> lease_set_by(const monitor_line& command) {
  const std::vector<std::string>& words = command.words;
  if (command.is("expire pexpire setex psetex") && words.size() > 2)
    return lease_of(words[2], !command.name().starts_with('p'));
  for (std::size_t i = 3; command.is("set") && i + 1 < words.size(); ++i) {
    const std::string option = lower_case(words[i]);
    if (option == "px" || option == "ex") return lease_of(words[i + 1], option == "ex");
  }
  return std::nullopt;
}

bool sets_if_absent(const monitor_line& command) {
  const auto is_nx = [](const std::string& option) { return lower_case(option) == "nx"; };
  if (command.is("setnx")) return command.words.size() == 3;
  return command.is("set") && std::ranges::any_of(command.words | std::views::drop(3), is_nx);
}

}  // namespace lockmark::trace
