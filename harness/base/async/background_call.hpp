// Runs a function that blocks and cannot be interrupted, such as a name lookup, on another thread.
#pragma once

#include <atomic>
#include <functional>
#include <memory>

#include "harness/base/async/loop.hpp"
#include "harness/base/unique_fd.hpp"

namespace lockmark {

// Copies refer to the same call, and coroutines on any loop may wait for it. An abandoned call
// delays neither a loop nor the end of the process.
class background_call {
 public:
  // `work` must own everything that it uses, and must not throw.
  explicit background_call(std::function<void()> work);

  bool is_done() const { return state_->is_done; }
  // Returns false if the deadline came first.
  task<bool> wait(loop& l, time_point deadline) const;

 private:
  struct state {
    unique_fd event;  // readable once the call has ended
    std::atomic<bool> is_done = false;
  };
  std::shared_ptr<state> state_;
};

}  // namespace lockmark
