// Spreads requests whose timestamps were rounded, so that they are not replayed as bursts.
#pragma once

#include <cstdint>
#include <optional>

#include "harness/job/trace/spool.hpp"

namespace lockmark::trace {

struct time_grid {
  std::optional<duration> unit;  // of which every time is a multiple, from 1 ms to 1 min
  std::uint64_t rows = 0;
  std::uint64_t distinct_times = 0;

  // Whether so many rows share a time that the rounding would change the load.
  bool causes_bursts() const;
};

time_grid find_time_grid(const spool_writer& spool);

// Gives the requests of each timestamp equal gaps within `unit`, or until the next timestamp if
// that comes first. Their order stays the same.
spool_writer spread_times(const spool_writer& spool, std::uint64_t rows, duration unit);

}  // namespace lockmark::trace
