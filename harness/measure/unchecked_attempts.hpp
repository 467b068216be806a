// Totals of the attempts on keys that are no longer checked. Their worker reports these totals in
// place of events, so that throughput and the results of each client still count every attempt.
#pragma once

#include <cstdint>
#include <vector>

#include "harness/measure/gap_finder.hpp"
#include "harness/measure/pacer.hpp"

namespace lockmark::run {

struct unchecked_attempts {
  struct bucket {
    std::int64_t value_ns = 0;
    std::int64_t count = 0;
    bool operator==(const bucket&) const = default;
  };
  struct client {
    std::uint32_t number = 0;
    std::uint64_t grants = 0;  // in the window
    // Of the attempts that were due in the window.
    std::int64_t failed = 0;  // only those that are in none of the buckets
    std::int64_t failed_wait_ns = 0;
    std::vector<bucket> responses{};  // one bucket if there are too many clients for percentiles
    std::vector<bucket> refusals{};   // before their timeout
    std::vector<bucket> other_failures{};
    std::int64_t waited_ns = 0;  // within the window, in any attempt
    bool operator==(const client&) const = default;
  };

  std::uint64_t grants = 0;       // in the window or not
  std::int64_t in_flight_ns = 0;  // summed over the attempts, within the window
  std::int64_t longest_wait_ns = 0;
  std::vector<client> clients;
  std::vector<grant_span> grant_spans;
  std::vector<finished_attempt> finished;  // in groups; only for a job with stages or a pacer
  std::vector<std::uint32_t> dirty_keys;   // only for a large key space

  bool operator==(const unchecked_attempts&) const = default;
  bool empty() const { return *this == unchecked_attempts{}; }
};

}  // namespace lockmark::run
