#include "harness/base/async/scope.hpp"

#include <asio/dispatch.hpp>
#include <cassert>
#include <utility>

namespace lockmark {

// A coroutine that starts at once and frees its own frame.
struct scope::root {
  struct promise_type : task_state, task_result<void> {
    promise_type() = default;
    root get_return_object() const { return {}; }
    std::suspend_never initial_suspend() const noexcept { return {}; }
    std::suspend_never final_suspend() const noexcept { return {}; }
  };
};

scope::~scope() {
  assert(tasks_ == 0 || std::uncaught_exceptions() > 0);
}

void scope::spawn(task<void> t) {
  ++tasks_;
  ++loop_.live_tasks_;
  asio::dispatch(loop_.context_, [this, t = std::move(t)]() mutable { run(std::move(t)); });
}

scope::root scope::run(task<void> t) {
  const std::uint64_t first_turn = loop_.turn();
  try {
    co_await std::move(t);
  } catch (...) {
    if (!first_failure_) first_failure_ = std::current_exception();
  }
  // A caller that spawns and joins in a loop must not starve other tasks.
  if (loop_.turn() == first_turn) co_await loop_.yield();
  if (--loop_.live_tasks_ == 0) loop_.context_.stop();
  if (--tasks_ == 0) empty_.set();
}

task<void> scope::join() {
  while (tasks_ > 0) co_await empty_.wait();
  rethrow_failure();
}

void scope::rethrow_failure() {
  if (first_failure_) std::rethrow_exception(std::exchange(first_failure_, nullptr));
}

void run_to_end(loop& l, task<void> t) {
  scope only{l};
  only.spawn(std::move(t));
  l.run();
  only.rethrow_failure();
}

}  // namespace lockmark
