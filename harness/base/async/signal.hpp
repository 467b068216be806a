// One coroutine waits; another on the same loop wakes it, or its deadline does.
//
// The primitive behind everything that waits in this project: sleeping, replies, watches, waiters
// of a lock. Not a broadcast: at most one coroutine waits on a signal at a time.
#pragma once

#include <cassert>

#include "harness/base/async/loop.hpp"

namespace lockmark {

class signal final : private timer {
 public:
  // Unlike a task, a wait needs no coroutine frame.
  class [[nodiscard]] waiter {
   public:
    waiter(signal& on, time_point deadline) : on_(&on), deadline_(deadline) {}

    bool await_ready() const { return std::exchange(on_->set_, false); }
    void await_suspend(std::coroutine_handle<> caller) {
      assert(on_->waiter_ == nullptr);
      caller_ = caller;
      on_->waiter_ = this;
      if (deadline_ != time_point::max()) on_->loop_.add_timer(*on_, deadline_);
    }
    // The signal may no longer exist.
    bool await_resume() const { return is_in_time_; }

   private:
    friend class signal;
    signal* on_;
    time_point deadline_;
    std::coroutine_handle<> caller_;
    bool is_in_time_ = true;
  };

  explicit signal(loop& l) : loop_(l) {}
  ~signal() { loop_.remove_timer(*this); }

  // True: set() was called before or during the wait (and is now forgotten). False: the deadline
  // came first. REQUIRES: no other waiter on this signal.
  waiter wait_until(time_point deadline) { return {*this, deadline}; }

  // Waits without limit.
  waiter wait() { return wait_until(time_point::max()); }

  // Wakes the waiter, or lets the next wait end at once. Setting twice counts once.
  void set() {
    set_ = waiter_ == nullptr;
    if (set_) return;
    loop_.remove_timer(*this);
    wake();
  }

  // Forgets a set() that no wait has consumed.
  void clear() { set_ = false; }

 private:
  void wake() { loop_.resume(std::exchange(waiter_, nullptr)->caller_); }
  void fire() override {
    waiter_->is_in_time_ = false;
    wake();
  }

  loop& loop_;
  waiter* waiter_ = nullptr;
  bool set_ = false;
};

}  // namespace lockmark
