#include "harness/base/async/timer_queue.hpp"

namespace lockmark {

void timer_queue::sift_up(std::size_t place) {
  timer* const t = heap_[place];
  while (place > 0) {
    const std::size_t parent = (place - 1) / 2;
    if (heap_[parent]->when_ <= t->when_) break;
    put(place, heap_[parent]);
    place = parent;
  }
  put(place, t);
}

void timer_queue::sift_down(std::size_t place) {
  timer* const t = heap_[place];
  while (true) {
    std::size_t child = 2 * place + 1;
    if (child >= ordered_) break;
    if (child + 1 < ordered_ && heap_[child + 1]->when_ < heap_[child]->when_) ++child;
    if (t->when_ <= heap_[child]->when_) break;
    put(place, heap_[child]);
    place = child;
  }
  put(place, t);
}

// Moves a timer from the heap to the first place behind it.
void timer_queue::unorder(timer& t) {
  const std::size_t place = t.place_;
  timer* const last = heap_[--ordered_];
  if (last == &t) return;
  put(ordered_, &t);
  put(place, last);
  sift_up(place);
  sift_down(last->place_);
}

std::optional<time_point> timer_queue::earliest() {
  while (ordered_ < heap_.size()) sift_up(ordered_++);
  if (heap_.empty()) return std::nullopt;
  return heap_.front()->when_;
}

void timer_queue::fire_due(time_point now) {
  for (auto next = earliest(); next && *next <= now; next = earliest()) {
    timer& due = *heap_.front();
    remove(due);
    due.fire();
  }
}

}  // namespace lockmark
