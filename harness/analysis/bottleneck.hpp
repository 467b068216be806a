// What a report says about the causes in a run's time account. No verdict reads this.
#pragma once

#include <optional>

#include "harness/analysis/time_account.hpp"

namespace lockmark::run {

struct bottleneck : cause {
  std::optional<cause> second{};
  std::optional<cause> tail{};  // of the slowest 1 % of the attempts, if it is another cause
  // Shares of the time that clients spent in attempts.
  double key_wait_share = 0;
  double pool_wait_share = 0;
  bool is_in_requests = false;  // the requests of one cycle and one hand-off would show more
};

// Nothing if no attempt reached the lock. REQUIRES: the run has its account and its validity.
std::optional<bottleneck> find_bottleneck(const result& r);

}  // namespace lockmark::run
