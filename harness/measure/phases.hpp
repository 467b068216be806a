// State shared by the run controller and its workers during the load.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <limits>

#include "harness/measure/check/key_sample.hpp"

namespace lockmark::run {

// The measured window, set by the run controller. An attempt counts when its intended start lies in
// the window; it is then followed to its end, even beyond it. Any other wait that overlaps the
// window counts only toward the longest wait and starvation.
struct window {
  static constexpr std::int64_t never = std::numeric_limits<std::int64_t>::max();
  std::atomic<std::int64_t> start_ns{never};
  std::atomic<std::int64_t> end_ns{never};

  // If a pacer controls the load: its current multiple of the job's rate. It is set before the load
  // starts. Negative otherwise.
  std::atomic<double> speed{-1};

  // The keys that the checker still wants events for.
  check::sample_request sample;

  bool is_paced() const { return speed.load(std::memory_order_relaxed) >= 0; }

  bool contains(std::int64_t at_ns) const {
    return at_ns >= start_ns.load(std::memory_order_relaxed) &&
           at_ns < end_ns.load(std::memory_order_relaxed);
  }

  // How much of this period lies in the window.
  std::int64_t overlap_ns(std::int64_t from_ns, std::int64_t until_ns) const {
    const std::int64_t first = std::max(from_ns, start_ns.load(std::memory_order_relaxed));
    const std::int64_t last = std::min(until_ns, end_ns.load(std::memory_order_relaxed));
    return last > first ? last - first : 0;
  }
};

// Gauges that the run controller may read while a worker works. Written by the worker only, so an
// increment is a plain load and store; on a cache line of its own.
struct alignas(64) gauges {
  std::atomic<std::int64_t> in_flight{0};   // attempts between first try and end or release
  std::atomic<std::int64_t> holding{0};     // of these, those that hold their key
  std::atomic<std::int64_t> finished{0};    // attempts that ended, counted or not
  std::atomic<std::int64_t> counted{0};     // of these, those that count
  std::atomic<std::int64_t> granted{0};     // grants, counted or not
  std::atomic<std::int64_t> reached_ns{0};  // when a server last answered anything
  std::atomic<std::int64_t> failed_ns{0};   // when an attempt last ended unanswered
  std::atomic<std::int64_t> busy_ns{0};     // CPU time of the worker's thread
  std::atomic<std::int64_t> connected{0};   // clients whose sessions are open
  // Every attempt that was due before this time has its outcome. Kept up to date only after the
  // window, and in a paced run.
  std::atomic<std::int64_t> decided_ns{0};

  static void add(std::atomic<std::int64_t>& gauge, std::int64_t by) {
    gauge.store(gauge.load(std::memory_order_relaxed) + by, std::memory_order_relaxed);
  }
};

}  // namespace lockmark::run
