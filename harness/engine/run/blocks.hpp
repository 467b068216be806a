// Repeats the measurement of a run on the same sessions. Each repetition, or block, has its own
// warm-up, window and result. No load is generated between blocks.
#pragma once

#include <cstdint>
#include <functional>

#include "harness/analysis/result.hpp"

namespace lockmark::run {

enum class block_order : std::uint8_t { wait, measure, end };

// The run controller calls these on its own thread. A block with an error, a violation or a blocked
// key is always the last one, and it is the result of the run instead of being passed to `finish`.
struct block_hooks {
  std::function<void(result)> finish;
  // Polled after `finish` for as long as it returns `wait`.
  std::function<block_order()> next;
  // Called before each block but the first. It may change the seed and warm-up of setup::job.
  std::function<void()> start;
};

}  // namespace lockmark::run
