// One thread's event loop: an io_context, the deadlines of its coroutines, and a clock.
//
// Under a simulated clock the loop jumps to the next deadline when it has nothing else to do, so
// that a test of an hour's run takes milliseconds. It owns no threads: the caller of run() lends
// its own.
#pragma once

#include <asio/basic_waitable_timer.hpp>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <cstdint>
#include <optional>
#include <random>
#include <utility>
#include <vector>

#include "harness/base/async/task.hpp"
#include "harness/base/async/timer_queue.hpp"
#include "harness/base/time/clock.hpp"

namespace lockmark {

using executor = asio::io_context::executor_type;

class loop {
 public:
  explicit loop(const real_clock& clock);
  // With a seed other than 0, tasks that are ready together run in an order drawn from it.
  explicit loop(simulated_clock& clock, std::uint32_t seed = 0);
  loop(const loop&) = delete;
  loop& operator=(const loop&) = delete;

  time_point now() const { return clock_.now() + skipped_; }
  // An estimate of when the reply or the timer that is being handled became ready. Since then, it
  // has waited for this thread.
  time_point ready_since() const { return ready_since_; }
  asio::io_context& context() { return context_; }

  // Grows whenever the loop switches to something else: equal before and after a co_await that did
  // not have to wait.
  std::uint64_t turn() const { return turn_; }

  // Runs until every task spawned on this loop (see scope) has ended.
  void run();
  // Runs what is due without advancing the clock, and returns the next deadline. This lets several
  // loops share one simulated clock.
  std::optional<time_point> run_due();

  // Runs `f` on this loop's thread, after the current handler. Callable from any thread.
  template <class F>
  void post(F&& f) {
    asio::post(context_, std::forward<F>(f));
  }

  // Ends at `when`; at once if that has passed.
  task<void> sleep_until(time_point when);
  task<void> sleep_for(duration d) { return sleep_until(now() + d); }

  // Lets everything else that is ready on this loop run first.
  task<void> yield();

  // Resumes a suspended coroutine after the current one. On the loop's thread.
  void resume(std::coroutine_handle<> suspended) {
    ready_.push_back(suspended);
    if (!in_round_) begin_round();
    if (!posted_) post_ready();
  }

  // Resumes it at once, from a handler of this loop's context.
  void resume_now(std::coroutine_handle<> suspended) {
    if (!in_round_) begin_round();
    ++turn_;
    suspended.resume();
  }

  // Resumes those that are ready, within a handler that has more to tell: who is answered first
  // sends first, and no server idles until the last answer is read.
  void resume_ready() {
    if (!ready_.empty() && running_.empty()) run_ready();
  }

  // For a handler that polls descriptors itself, each time that it has done so again.
  void note_poll();

  // Moves this loop's time forward, so that the deadlines of its pending calls pass early. Its
  // times then differ from those of other loops, so use this only to abandon the loop's work.
  void skip(duration d);

  void add_timer(timer& t, time_point when) {
    timers_.add(t, when);
    if (when < alarm_at_ && simulated_ == nullptr) arm(when);
  }
  void remove_timer(timer& t) { timers_.remove(t); }

 private:
  friend class scope;
  void arm(time_point when);
  void ring();
  void begin_round();
  void post_ready();
  void run_ready();
  void run_simulated();

  const clock& clock_;
  duration skipped_{};
  simulated_clock* simulated_ = nullptr;
  asio::io_context context_;
  timer_queue timers_;
  asio::basic_waitable_timer<std::chrono::steady_clock,
                             asio::wait_traits<std::chrono::steady_clock>, executor>
      alarm_;
  time_point alarm_at_ = time_point::max();
  // Coroutines ready to resume. One Asio handler runs all of them, because passing each through
  // Asio's queue would cost two mutexes apiece.
  std::vector<std::coroutine_handle<>> ready_;
  bool posted_ = false;  // that handler
  std::vector<std::coroutine_handle<>> running_;
  bool shuffles_ = true;
  std::minstd_rand random_;
  std::size_t live_tasks_ = 0;
  std::uint64_t turn_ = 0;

  // A round handles the events of one poll; see begin_round().
  bool in_round_ = false;
  time_point round_began_;
  time_point polled_;         // at the end of the previous round
  time_point between_polls_;  // that one and the one before it
  time_point finished_;       // when the thread had handled the previous round
  time_point ready_since_;
};

}  // namespace lockmark
