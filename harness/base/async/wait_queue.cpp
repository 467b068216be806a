#include "harness/base/async/wait_queue.hpp"

#include <algorithm>

namespace lockmark {

task<bool> wait_queue::wait_until(time_point deadline) {
  signal woken{*loop_};
  waiting_.push_back(&woken);
  const bool in_time = co_await woken.wait_until(deadline);
  if (in_time) co_return true;
  const auto queued = std::ranges::find(waiting_, &woken);
  if (queued == waiting_.end()) co_return true;
  waiting_.erase(queued);
  co_return false;
}

bool wait_queue::wake_one() {
  if (waiting_.empty()) return false;
  waiting_.front()->set();
  waiting_.pop_front();
  return true;
}

void wait_queue::wake_all() {
  while (!waiting_.empty()) wake_one();
}

}  // namespace lockmark
