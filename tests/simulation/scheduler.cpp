#include "tests/simulation/scheduler.hpp"

#include <algorithm>
#include <utility>

#include "harness/base/async/scope.hpp"
#include "harness/base/invariant.hpp"

namespace lockmark::simulation {

process& scheduler::add_process() {
  return processes_.emplace_back(clock_, ++seed_);
}

process& scheduler::process_of(const loop& events) {
  return *std::ranges::find_if(processes_, [&](const process& p) { return &p.events == &events; });
}

void scheduler::at(time_point when, std::function<void()> action) {
  actions_.emplace(std::max(when, now()), std::move(action));
}

void scheduler::stall_host(time_point from, time_point until) {
  at(from, [this, until] { stalled_until_ = std::max(stalled_until_, until); });
}

void scheduler::spend(duration cpu_time) {
  if (cpu_time == duration{}) return;
  const time_point until = now() + cpu_time;
  is_computing_ = true;
  while (!actions_.empty() && actions_.begin()->first <= until) {
    clock_.advance_to(actions_.begin()->first);
    actions_.extract(actions_.begin()).mapped()();
  }
  is_computing_ = false;
  clock_.advance_to(until);
  spent_ += cpu_time;
}

void scheduler::when_polled(std::function<void()> action) {
  is_computing_ ? unread_.push_back(std::move(action)) : action();
}

time_point scheduler::next_turn_of(const process& p) const {
  return p.is_paused || p.is_dead ? time_point::max() : std::max(p.due, stalled_until_);
}

void scheduler::run(process& in, task<void> main) {
  scope running(in.events);
  running.spawn(std::move(main));
  while (running.size() > 0) {
    time_point next = actions_.empty() ? time_point::max() : actions_.begin()->first;
    for (const process& p : processes_) next = std::min(next, next_turn_of(p));
    invariant(next != time_point::max(), "some task has a deadline");
    // No real clock gives a cause and its effect the same time.
    clock_.advance_to(std::max(next, now() + duration{1}));
    while (!actions_.empty() && actions_.begin()->first <= now()) {
      actions_.extract(actions_.begin()).mapped()();
    }
    for (process& p : processes_) {
      if (next_turn_of(p) <= now()) p.due = p.events.run_due().value_or(time_point::max());
    }
    for (const auto& action : std::exchange(unread_, {})) action();
  }
  running.rethrow_failure();
}

}  // namespace lockmark::simulation
