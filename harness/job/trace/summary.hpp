// What a trace contains.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "harness/base/time/clock.hpp"

namespace lockmark::trace {

struct hot_key {
  std::string name;            // as in the trace, shortened and without control characters
  std::uint32_t number = 0;    // of the key that stands for it in a run
  std::uint64_t requests = 0;  // may be too low by 0.1% of the rows if the trace has many keys
};

struct skipped_rows {
  std::string reason;
  std::uint64_t count = 0;
  std::uint64_t first_line = 0;
};

// How the file was read, in words for the user. No text contains control characters.
struct interpretation {
  std::string format;
  std::string time;
  std::string key;
  std::string hold;  // empty if the file has no hold times
  std::vector<skipped_rows> skipped;
  std::vector<std::string> warnings;  // about rows that are not replayed as they were recorded
  std::vector<std::string> notes;
};

struct summary {
  std::uint64_t rows = 0;
  duration span{};                    // from the first request to the last
  std::optional<std::uint64_t> keys;  // distinct keys, unless there are more than small_key_space
  std::vector<hot_key> hottest;       // the most requested first
  std::optional<duration> mean_hold;  // if the trace has hold times
  std::optional<duration> median_hold{};  // likewise, to 0.1%
  std::uint64_t estimated_keys = 0;  // equals `keys` if that is known, and is within 2% otherwise
  interpretation read_as{};
};

}  // namespace lockmark::trace
