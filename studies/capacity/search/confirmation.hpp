// The blocks that test one rate, and the decision whether they confirm it. No block is ever
// removed.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "studies/capacity/search/objective_evidence.hpp"

namespace lockmark::capacity {

class confirmation {
 public:
  static constexpr std::size_t fewest_blocks = 3;

  explicit confirmation(double rate_per_s) : rate_per_s_(rate_per_s) {}

  void add(const probe_result& block) { blocks_.push_back(with_grant_objective(block)); }

  double rate_per_s() const { return rate_per_s_; }
  std::size_t blocks() const { return blocks_.size(); }
  std::int64_t attempts() const;
  // Whether a block missed an objective because of the load generator or its host.
  bool was_disturbed() const;
  // Whether the blocks would miss an objective even if this many more attempts were all in time.
  bool is_lost(double more_attempts) const;
  // Whether the blocks so far are too close to an objective to expect that they will confirm it.
  bool is_marginal() const;
  // Whether the blocks together meet the objectives with room for the variation between them, and
  // the other steps agree. `evidence` has one entry per objective, and includes the blocks.
  bool holds(std::span<const objective_evidence> evidence) const;

 private:
  double late(std::size_t objective) const;
  double highest_share(std::size_t objective) const;

  double rate_per_s_;
  std::vector<probe_result> blocks_;
};

}  // namespace lockmark::capacity
