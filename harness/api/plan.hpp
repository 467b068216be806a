// The parameters of one attempt.
#pragma once

#include <cstdint>
#include <span>

#include "harness/base/time/clock.hpp"

namespace lockmark {

// What decides in which groups an attempt is counted, besides the totals.
struct attempt_class {
  std::uint8_t operation = 0;
  bool shared = false;
};

struct plan {
  std::uint32_t key = 0;       // the one that the attempt is asking for, or asked for last
  duration hold{};             // length of the critical section; zero: none
  duration wait{};             // from the first try until it gives up, for all keys together
  std::uint32_t depth = 1;     // how many times a reentrant lock is taken
  bool shared = false;         // a reader's
  std::uint8_t operation = 0;  // its position in config::operations_of()
  bool works = false;          // the holder borrows a second connection
  // All keys in the order of taking them, for a workload that has steps. Otherwise empty.
  std::span<const std::uint32_t> keys{};
  bool writes = false;  // the holder updates the rows of its keys

  attempt_class class_of() const { return {operation, shared}; }
};

}  // namespace lockmark
