// The blocks that a session has measured, grouped into rounds.
//
// Two processes that run the same code can differ for as long as they live. A round therefore holds
// all blocks of one process, and the statistical tests treat it as a single observation.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "studies/gate/decision/decision.hpp"

namespace lockmark::gate {

// Why a value is only a bound.
struct value_doubt {
  bool may_be_better = false;  // the load generator was the bottleneck
  bool may_be_worse = false;   // attempts timed out
  std::string why{};           // a predicate; empty if the value was measured
  // Set for a percentile among attempts that failed. So that failing quickly cannot win, the
  // block's value is then about the timeout, which must not be shown.
  std::optional<double> observed{};
};

struct latency_bucket {
  double ns = 0;
  double attempts = 0;
};

// One run. `values` are in the order of the session's metrics.
struct block {
  std::vector<double> values;
  std::optional<double> control;  // the machine's speed without the thing compared; more: faster
  std::uint64_t violations = 0;
  // By metric. May be shorter than `values`.
  std::vector<value_doubt> doubts = {};
  std::string process{};  // identifies the process; empty if it measured no other block
  double seconds = 2;     // length of the window
  double grants = 0;      // that the counts are based on; 0 if unknown
  // Acquire times for the pooled tail. If empty, the block's value stands for all its attempts.
  std::vector<latency_bucket> latencies = {};
};

struct pair {
  block baseline;
  block candidate;
};

using round_blocks = std::vector<block>;

// If `is_paired`, both sides have the same shape. Otherwise, the baseline is stored.
struct samples {
  std::vector<round_blocks> baseline;
  std::vector<round_blocks> candidate;
  bool is_paired = true;
};

// Stored blocks, grouped by their process.
std::vector<round_blocks> rounds_of(std::vector<block> blocks);

// In these functions, `index` is the position of the metric in each block's values.
value_doubt doubt_in(const block& b, std::size_t index);
std::vector<double> values_of(const std::vector<round_blocks>& side, std::size_t index);
std::vector<double> round_medians(const std::vector<round_blocks>& side, std::size_t index);

difference difference_of(const metric& m, std::size_t index, const block& baseline,
                         const block& candidate);
// One for each pair. With a stored baseline, one for each combination of two blocks.
std::vector<difference> pair_differences(const metric& m, std::size_t index, const samples& all);
// For a stored baseline: the directions in which the median of some round is only a bound.
difference unpaired_doubt(std::size_t index, const samples& all);
// The median pair of each round. REQUIRES: all.is_paired.
std::vector<difference> round_differences(const metric& m, std::size_t index, const samples& all);

}  // namespace lockmark::gate
