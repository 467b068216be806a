// What a trace contains.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "harness/time/clock.hpp"

namespace lockmark::trace {

struct hot_key {
  std::string name;            // as in the trace, shortened and without control characters
  std::uint32_t number = 0;    // of the key that stands for it in a run
  std::uint64_t requests = 0;  // may be too low by 0.1% of the rows if the trace has many keys
};

struct summary {
  std::uint64_t rows = 0;
  duration span{};                    // from the first request to the last
  std::optional<std::uint64_t> keys;  // distinct keys, unless there are more than small_key_space
  std::vector<hot_key> hottest;       // the most requested first
  std::optional<duration> mean_hold;  // if the trace has hold times
};

}  // namespace lockmark::trace
