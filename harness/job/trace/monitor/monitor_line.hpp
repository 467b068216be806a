// One line of the output of Redis MONITOR.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/base/time/clock.hpp"
#include "harness/base/words.hpp"

namespace lockmark::trace {

// 1772357400.000000 [0 127.0.0.1:56604] "SET" "lock:a" "token" "NX"
struct monitor_line {
  std::uint64_t number = 0;
  std::int64_t time_ns = 0;
  std::string database;
  std::string client;              // "lua" for a command of a script
  std::vector<std::string> words;  // at least one; the first is in lower case

  std::string_view name() const { return words.front(); }
  // Empty if the command has no such word.
  std::string_view word(std::size_t n) const {
    return n < words.size() ? words[n] : std::string_view{};
  }
  // `names` are separated by spaces.
  bool is(std::string_view names) const { return is_one_of(name(), names); }
  // In a script call, the index in `words` of this key or argument.
  std::optional<std::size_t> position_of(std::string_view argument) const {
    for (std::size_t n = 3; n < words.size(); ++n) {
      if (words[n] == argument) return n;
    }
    return std::nullopt;
  }
};

// Returns false if the text is no such line. It does not set `to.number`.
bool parse_monitor_line(std::string_view text, monitor_line& to);

std::optional<duration> lease_of(std::string_view text, bool in_seconds);
// The time to live that the command gives its key, if any.
std::optional<duration> lease_set_by(const monitor_line& command);
// Whether it is SET NX or SETNX. It then has a key and a value.
bool sets_if_absent(const monitor_line& command);

}  // namespace lockmark::trace
