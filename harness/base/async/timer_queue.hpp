// The deadlines of one loop, ordered: a binary heap of intrusive nodes.
//
// Asio's own timers cannot run under a simulated clock and arm the kernel for each deadline; a
// lock's deadline is nearly always cancelled, so adding and removing here touch memory only.
// New timers wait unordered behind the heap until somebody asks for the earliest one. Most are
// canceled before that, in constant time.
#pragma once

#include <cassert>
#include <cstddef>
#include <optional>
#include <vector>

#include "harness/base/time/clock.hpp"

namespace lockmark {

// A deadline that calls `fire` once. Must be removed from its queue before destruction.
class timer {
 public:
  timer() = default;
  timer(const timer&) = delete;
  timer& operator=(const timer&) = delete;

  bool armed() const { return place_ != idle; }

 protected:
  ~timer() = default;
  virtual void fire() = 0;

 private:
  friend class timer_queue;
  static constexpr std::size_t idle = static_cast<std::size_t>(-1);
  time_point when_{};
  std::size_t place_ = idle;
};

class timer_queue {
 public:
  // REQUIRES: `t` is not armed.
  void add(timer& t, time_point when) {
    assert(!t.armed());
    t.when_ = when;
    t.place_ = heap_.size();
    heap_.push_back(&t);
  }
  // Does nothing if `t` is not armed.
  void remove(timer& t) {
    if (!t.armed()) return;
    if (t.place_ < ordered_) unorder(t);
    put(t.place_, heap_.back());
    heap_.pop_back();
    t.place_ = timer::idle;
  }
  std::optional<time_point> earliest();
  // Fires, in order, every timer due at `now`.
  void fire_due(time_point now);

 private:
  void put(std::size_t place, timer* t) {
    heap_[place] = t;
    t->place_ = place;
  }
  void unorder(timer& t);
  void sift_up(std::size_t place);
  void sift_down(std::size_t place);

  std::vector<timer*> heap_;
  std::size_t ordered_ = 0;  // the timers before this place form the heap
};

}  // namespace lockmark
