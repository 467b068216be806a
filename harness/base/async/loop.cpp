#include "harness/base/async/loop.hpp"

#include <stdexcept>

#include "harness/base/async/signal.hpp"

namespace lockmark {

loop::loop(const real_clock& clock) : clock_(clock), context_(1), alarm_(context_) {}

loop::loop(simulated_clock& clock, std::uint32_t seed)
    : clock_(clock),
      simulated_(&clock),
      context_(1),
      alarm_(context_),
      shuffles_(seed != 0),
      random_(seed) {}

void loop::run() {
  if (simulated_ != nullptr) return run_simulated();
  const auto keep_alive = asio::make_work_guard(context_);
  while (live_tasks_ > 0) {
    context_.restart();
    context_.run();  // the end of the last task stops it
  }
}

void loop::run_simulated() {
  while (live_tasks_ > 0) {
    context_.restart();
    ++turn_;
    if (context_.poll_one() > 0) continue;
    const auto next = timers_.earliest();
    if (!next)
      throw std::logic_error(
          "deadlock in the event loop: all tasks are waiting and no timer is set");
    simulated_->advance_to(*next);
    timers_.fire_due(now());
  }
}

std::optional<time_point> loop::run_due() {
  timers_.fire_due(now());
  for (context_.restart(), ++turn_; context_.poll_one() > 0; ++turn_) context_.restart();
  return timers_.earliest();
}

task<void> loop::sleep_until(time_point when) {
  signal never{*this};
  co_await never.wait_until(when);
}

task<void> loop::yield() {
  struct next_round : std::suspend_always {
    loop* of;
    void await_suspend(std::coroutine_handle<> caller) const { of->resume(caller); }
  };
  co_await next_round{{}, this};
}

void loop::post_ready() {
  posted_ = true;
  post([this] {
    posted_ = false;
    run_ready();
  });
}

// Coroutines that become ready meanwhile wait for the next round, so that sockets get their turn
// too. Those that are ready together run in random order: no client shall be the first to hear of a
// release because its connection is the oldest.
void loop::run_ready() {
  running_.swap(ready_);
  for (std::size_t next = 0, count = running_.size(); next < count; ++next) {
    if (shuffles_ && next + 1 < count) {
      const std::size_t drawn = next + (random_() % (count - next));
      std::swap(running_[next], running_[drawn]);
    }
    resume_now(running_[next]);
  }
  running_.clear();
}

void loop::skip(duration d) {
  if (simulated_ != nullptr) return simulated_->advance_to(now() + d);
  skipped_ += d;
  arm(now());
}

// The alarm stays armed when its timer is removed: one spurious wake-up is cheaper than re-arming
// the kernel for every command that is answered in time.
void loop::arm(time_point when) {
  alarm_at_ = when;
  alarm_.expires_at(when - skipped_);
  alarm_.async_wait([this](const std::error_code& error) {
    if (error) return;
    alarm_at_ = time_point::max();
    timers_.fire_due(now());
    const auto next = timers_.earliest();
    if (next && *next < alarm_at_) arm(*next);
  });
}

}  // namespace lockmark
