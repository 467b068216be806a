// Exponential back-off between connection or login attempts. It reads no clock and does not wait.
#pragma once

#include <algorithm>
#include <chrono>
#include <utility>

namespace lockmark {

class backoff {
 public:
  using delay = std::chrono::nanoseconds;

  // The default limit is low because the delay adds to the recovery times that a run measures.
  constexpr explicit backoff(delay first = std::chrono::milliseconds{5},
                             delay limit = std::chrono::milliseconds{250})
      : first_(first), limit_(limit), next_(first) {}

  // Records a failure and returns how long to wait before the next attempt.
  constexpr delay next() { return std::exchange(next_, std::min(2 * next_, limit_)); }

  // Records a success.
  constexpr void reset() { next_ = first_; }

 private:
  delay first_;
  delay limit_;
  delay next_;
};

}  // namespace lockmark
