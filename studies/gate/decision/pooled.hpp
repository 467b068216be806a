// Metrics over all blocks together: the pooled p99 and the total throughput. They reveal a
// slowdown that comes and goes, which the typical pair does not show.
#pragma once

#include <span>
#include <vector>

#include "studies/gate/decision/samples.hpp"

namespace lockmark::gate {

// In all functions, `m` is a pooled metric and `index` is its position in each block's values.
// REQUIRES: each side has at least one block.
double pooled_value(const metric& m, std::size_t index, std::span<const round_blocks> side);
std::vector<double> pooled_by_round(const metric& m, std::size_t index,
                                    const std::vector<round_blocks>& side);

// The effect is the ratio of the two pooled values. Its interval is a bootstrap over the rounds,
// and is unbounded if there are too few of them.
assessment assess_pooled(const metric& m, std::size_t index, const samples& all);

// The pairs in which one side was far slower than the other. Host noise hits both sides equally
// often. With a stored baseline, each block is compared with the median of the stored ones.
struct slow_blocks {
  std::size_t pairs = 0;
  std::size_t of_candidate = 0;
  double of_baseline = 0;        // scaled to `pairs` if the baseline is stored
  std::size_t whole_rounds = 0;  // in which the candidate was slow in most pairs
  // For each round, the candidate's certain slow blocks minus the baseline's. Empty if stored.
  std::vector<difference> excess_by_round;

  // Whether the baseline's own slow blocks can explain those of the candidate.
  bool is_balanced(bool is_final) const;
};
slow_blocks count_slow_blocks(const metric& m, std::size_t index, const samples& all);

// How rare a slowdown must be to escape those counts, with 95 % confidence.
struct rarity {
  double factor = 1;  // the size of the slowdown
  double share_of_blocks = 1;
  double share_of_processes = 1;
  LOCKMARK_FIELDS(factor, share_of_blocks, share_of_processes)
};
rarity rarity_of(const metric& m, const slow_blocks& slow, std::size_t rounds);

}  // namespace lockmark::gate
