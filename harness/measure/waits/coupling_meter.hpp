// Detects a hidden pool or a shared local lock inside a client's process.
//
// An attempt that waits for such a resource is granted shortly after another client of the same
// process has finished releasing another key. A busy process releases keys all the time, so a
// release shortly before the grant proves nothing by itself. The meter counts the releases in a
// window before the grant, and compares them with two control periods:
//
//  * An equal window after the grant. A stall that delays grants and releases alike fills both.
//  * The earlier part of the wait. An acquire that queues behind a burst of releases on one
//    connection sees them throughout its wait.
//
// If a release ends each wait, the count is higher than both by one on average. The right width of
// the window depends on the lock's latency, so several are tried. A window is used only for waits
// that are at least twice as long.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "harness/base/stats/random.hpp"
#include "harness/measure/waits/profile.hpp"

namespace lockmark::waits {

class coupling_meter {
 public:
  // `clients`: in each process.
  explicit coupling_meter(std::uint32_t clients) : clients_(clients) {}

  // Both are called in order of time.
  void release_ended(std::uint32_t client, std::int64_t at_ns) {
    if (is_listening_) note_release(client, at_ns);
  }
  // `free_ns`: how long the key had been free while the client waited.
  void granted(std::uint32_t client, std::int64_t at_ns, std::int64_t free_ns, double weight) {
    if (free_ns >= shortest_wait_ns && clients_ > 1) note_wait({client, at_ns, free_ns}, weight);
  }

  coupling result() const;

 private:
  static constexpr std::int64_t shortest_wait_ns = 2'000'000;

  struct long_wait {
    std::uint32_t client = 0;
    std::int64_t granted_ns = 0;
    std::int64_t length_ns = 0;
  };

  void note_release(std::uint32_t client, std::int64_t at_ns);
  void note_wait(const long_wait& wait, double weight);
  void examine(const long_wait& wait, coupling& into) const;

  const std::uint32_t clients_;
  bool is_listening_ = false;  // releases cost nothing until there is a long wait
  std::vector<std::deque<std::int64_t>> releases_;  // recent, by process
  std::deque<long_wait> pending_;                   // the window after their grant is still open
  coupling sums_;
  stats::random_source chance_{1};
};

}  // namespace lockmark::waits
