// Merges the events of several threads into one order, as far as all of them have reported.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <limits>
#include <span>
#include <vector>

#include "harness/measure/check/history.hpp"

namespace lockmark::check {

class merger {
 public:
  static constexpr std::size_t events_between_pauses = 64;

  // The journals must outlive this.
  explicit merger(const std::vector<journal*>& sources) : heads_(sources.size()) {
    for (std::size_t i = 0; i < sources.size(); ++i) heads_[i].source = sources[i];
  }

  // Passes every event whose place is known by now to `sink(const event&)`, in order. Stops early
  // and returns false if `must_pause()`, which is called now and then, returns true.
  template <class Sink, class Pause>
  bool drain(Sink&& sink, Pause&& must_pause) {
    std::int64_t until_ns = std::numeric_limits<std::int64_t>::max();
    for (head& h : heads_) {
      until_ns = std::min(until_ns, h.source->take(h.batches));
      h.refill();
    }
    reported_until_ns_ = until_ns;
    return drain_until(until_ns, sink, must_pause);
  }
  template <class Sink>
  void drain(Sink&& sink) {
    drain(sink, [] { return false; });
  }

  // At the last drain(), every source had reported up to this time.
  std::int64_t reported_until_ns() const { return reported_until_ns_; }

  // The number of events that the last drain() left unread.
  std::size_t backlog() const {
    std::size_t events = 0;
    for (const head& h : heads_) {
      for (const auto& batch : h.batches) events += batch.size();
      events -= h.already_read();
    }
    return events;
  }

  // Calls `visit(const event&)` for one in `stride` of them.
  template <class Visit>
  void sample_backlog(std::size_t stride, Visit visit) const {
    std::size_t at = 0;
    for (const head& h : heads_) {
      at += h.already_read();
      for (const auto& batch : h.batches) {
        for (; at < batch.size(); at += stride) visit(batch[at]);
        at -= batch.size();
      }
    }
  }

 private:
  struct head {
    journal* source = nullptr;
    std::deque<std::vector<event>> batches;  // none of them is empty
    std::span<const event> rest;             // of the first one

    bool empty() const { return rest.empty(); }
    const event& front() const { return rest.front(); }
    std::size_t already_read() const { return empty() ? 0 : batches.front().size() - rest.size(); }
    void refill() {
      if (empty() && !batches.empty()) rest = batches.front();
    }
    void pop() {
      rest = rest.subspan(1);
      if (!empty()) return;
      source->give_back(std::move(batches.front()));
      batches.pop_front();
      refill();
    }
  };

  // Of two sources at the same place, the first one.
  static bool comes_later(const head* a, const head* b) {
    if (before(b->front(), a->front())) return true;
    return !before(a->front(), b->front()) && b < a;
  }

  // A heap of the sources: with hundreds of them, looking at each for every event would be most of
  // the work.
  template <class Sink, class Pause>
  bool drain_until(std::int64_t until_ns, Sink& sink, Pause& must_pause) {
    const auto has_more = [&](const head& h) { return !h.empty() && h.front().at_ns < until_ns; };
    heap_.clear();
    for (head& h : heads_) {
      if (has_more(h)) heap_.push_back(&h);
    }
    std::make_heap(heap_.begin(), heap_.end(), comes_later);
    std::size_t read = 0;
    while (!heap_.empty()) {
      std::pop_heap(heap_.begin(), heap_.end(), comes_later);
      head* const first = heap_.back();
      heap_.pop_back();
      do {
        sink(first->front());
        first->pop();
        if (++read % events_between_pauses == 0 && must_pause()) return false;
      } while (has_more(*first) && (heap_.empty() || !comes_later(first, heap_.front())));
      if (!has_more(*first)) continue;
      heap_.push_back(first);
      std::push_heap(heap_.begin(), heap_.end(), comes_later);
    }
    return true;
  }

  std::vector<head> heads_;
  std::vector<head*> heap_;
  std::int64_t reported_until_ns_ = 0;
};

}  // namespace lockmark::check
