// Runs several event loops and the model's actions on one simulated clock.
//
// Each loop stands for a process. A process that is paused, dead or on a stalled host gets no turn,
// while time passes for the model server. The clock jumps whenever nothing is due.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <vector>

#include "harness/base/async/loop.hpp"

namespace lockmark::simulation {

struct process {
  process(simulated_clock& clock, std::uint32_t seed) : events(clock, seed) {}

  // Call this after giving the loop work from outside.
  void wake() { due = time_point::min(); }

  loop events;
  time_point due = time_point::min();
  bool is_paused = false;
  bool is_dead = false;
};

class scheduler {
 public:
  scheduler(simulated_clock& clock, std::uint32_t seed) : clock_(clock), seed_(seed) {}

  time_point now() const { return clock_.now(); }
  process& add_process();
  process& process_of(const loop& events);
  void at(time_point when, std::function<void()> action);
  void stall_host(time_point from, time_point until);
  // The running process computes for this long, while the model's actions go on.
  void spend(duration cpu_time);
  // Runs `action` as soon as no process is computing.
  void when_polled(std::function<void()> action);
  duration spent() const { return spent_; }

  // Returns when `main` has ended, and rethrows its exception.
  void run(process& in, task<void> main);

 private:
  time_point next_turn_of(const process& p) const;

  simulated_clock& clock_;
  std::uint32_t seed_;
  std::deque<process> processes_;
  std::multimap<time_point, std::function<void()>> actions_;
  time_point stalled_until_{};
  duration spent_{};
  bool is_computing_ = false;
  std::vector<std::function<void()>> unread_;
};

}  // namespace lockmark::simulation
