// A first-in, first-out queue of coroutines on one loop, each with a deadline.
#pragma once

#include <deque>

#include "harness/base/async/signal.hpp"

namespace lockmark {

class wait_queue {
 public:
  explicit wait_queue(loop& l) : loop_(&l) {}

  // Returns true if the caller was woken, and false if the deadline passed first. A caller that
  // is woken at its deadline gets true, so no wake-up is lost.
  task<bool> wait_until(time_point deadline);

  // Returns false if nobody was waiting.
  bool wake_one();
  void wake_all();

 private:
  loop* loop_;
  std::deque<signal*> waiting_;
};

}  // namespace lockmark
