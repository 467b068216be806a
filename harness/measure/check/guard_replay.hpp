// The guarded register (guard.hpp) for clients on several machines, which share no memory.
//
// It replays the accesses that the merged history records. An anomaly counts only if the clock
// errors cannot explain it, so the counts are lower bounds. With one clock they are exact.
#pragma once

#include <cstdint>
#include <unordered_map>
#include <vector>

#include "harness/measure/check/clock_errors.hpp"
#include "harness/measure/check/guard.hpp"
#include "harness/measure/check/history.hpp"

namespace lockmark::check {

class guard_replay {
 public:
  // `clocks` may be null, and otherwise must outlive this.
  // `steps`: the most keys of one attempt.
  guard_replay(std::size_t clients, bool fenced, const clock_errors* clocks,
               std::uint32_t steps = 1)
      : fenced_(fenced), clients_(clients), clocks_(clocks), reads_(clients * steps) {}

  // The next event, in order of time.
  void see(const event& e);
  guard_counts counts() const;

 private:
  struct access {
    std::int64_t at_ns = 0;
    std::uint64_t token = 0;
    std::uint32_t client = 0;
  };
  struct key_state {
    access highest;  // the first access with the highest token
    access last_shown;
    access last_write;
    access read_of_last_write;
    bool written = false;
  };

  bool certainly_before(const access& first, const access& second) const;
  bool see_token(key_state& key, const access& now);
  void write(key_state& key, const access& read, const access& now);

  bool fenced_;
  std::size_t clients_;
  const clock_errors* clocks_;
  std::vector<access> reads_;  // the latest of each seat
  std::unordered_map<std::uint32_t, key_state> keys_;
  guard_counts counts_;
};

}  // namespace lockmark::check
