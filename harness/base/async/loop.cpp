#include "harness/base/async/loop.hpp"

#include <algorithm>
#include <stdexcept>

#include "harness/base/async/signal.hpp"

namespace lockmark {

// Other threads only post to the context, so its sockets need no mutexes.
loop::loop(const real_clock& clock)
    : clock_(clock), context_(ASIO_CONCURRENCY_HINT_UNSAFE_IO), alarm_(context_) {}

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
  begin_round();  // also if other loops have made work for this one while it could not run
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

// Asio polls before it runs a posted handler, so the handler of post_ready() marks the end of a
// round. The events that this poll finds arrived at some time since the previous one, and on
// average in the middle. If the thread slept before the next event, that event has not waited. Asio
// does not report a sleep, so the idle time shortens the estimated wait until none is left.
void loop::begin_round() {
  const time_point at = now();
  const duration idle = at - finished_;
  const duration waited = finished_ - between_polls_ - idle;
  ready_since_ = at - std::max(waited, duration::zero());
  round_began_ = polled_ + idle;
  in_round_ = true;
  if (!posted_) post_ready();
}

void loop::note_poll() {
  polled_ = finished_ = now();
  between_polls_ = round_began_ + ((polled_ - round_began_) / 2);
  round_began_ = polled_;
  in_round_ = false;
}

void loop::post_ready() {
  posted_ = true;
  post([this] {
    posted_ = false;
    note_poll();
    if (ready_.empty()) return;
    in_round_ = true;
    run_ready();
    in_round_ = false;
    finished_ = now();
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
    if (!error) ring();
  });
}

// An arrival passes from the dispatcher to a client, and from there to a shared connection. These
// steps run before the alarm is armed again, so that it is armed once and does not delay them.
void loop::ring() {
  constexpr int steps_of_an_arrival = 3;
  alarm_at_ = time_point::min();
  timers_.fire_due(now());
  for (int step = 0; step < steps_of_an_arrival; ++step) resume_ready();
  alarm_at_ = time_point::max();
  if (const auto next = timers_.earliest()) arm(*next);
}

}  // namespace lockmark
