// Makes a blocking library call suspendable, as if it were a coroutine.
//
// Functions run on a thread of their own, but the caller waits meanwhile, so the two threads never
// run at the same time and need no other synchronization. A function can hand control back in the
// middle of its work, for example from a callback in which the library wants to wait for a socket.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>
#include <utility>

namespace lockmark::mysql {

class lockstep_thread {
 public:
  lockstep_thread() : thread_([this] { serve(); }) {}
  // REQUIRES: no function is suspended.
  ~lockstep_thread() {
    run(nullptr);
    thread_.join();
  }
  lockstep_thread(const lockstep_thread&) = delete;
  lockstep_thread& operator=(const lockstep_thread&) = delete;

  // Both return when the function has ended or suspended itself. It must not throw.
  void run(std::function<void()> function) {
    function_ = std::move(function);
    resume();
  }
  void resume() {
    give_turn(side::worker);
    await_turn(side::caller);
  }

  // For the function: lets the caller go on, and returns when it calls resume().
  void suspend() {
    is_suspended_ = true;
    give_turn(side::caller);
    await_turn(side::worker);
    is_suspended_ = false;
  }
  bool is_suspended() const { return is_suspended_; }

 private:
  enum class side : bool { caller, worker };

  void serve() {
    for (bool has_work = true; has_work;) {
      await_turn(side::worker);
      has_work = function_ != nullptr;
      if (has_work) function_();
      give_turn(side::caller);
    }
  }
  void give_turn(side next) {
    const std::lock_guard lock(mutex_);
    turn_ = next;
    turn_changed_.notify_one();
  }
  void await_turn(side own) {
    std::unique_lock lock(mutex_);
    turn_changed_.wait(lock, [&] { return turn_ == own; });
  }

  std::mutex mutex_;
  std::condition_variable turn_changed_;
  side turn_ = side::caller;
  std::function<void()> function_;  // null ends the thread
  bool is_suspended_ = false;
  std::thread thread_;
};

}  // namespace lockmark::mysql
