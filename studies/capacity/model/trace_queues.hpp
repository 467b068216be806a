// Replays the busiest keys of a trace against ideal locks. Recorded requests come in bursts, which
// a queue model with independent arrivals would miss.
#pragma once

#include <cstdint>
#include <vector>

#include "studies/capacity/search/objective.hpp"

namespace lockmark::capacity {

struct queued_request {
  double at_s = 0;
  double hold_s = 0;
  std::uint32_t key = 0;  // counts from 0
};

struct trace_queues {
  std::vector<queued_request> requests;  // in order of time
  std::uint32_t keys = 0;
  double all_requests = 0;  // including those for other keys
  double length_s = 0;

  // The total rate above which locks that serve in order miss the objective. Infinite if none.
  double limit_per_s(const objective& goal) const;
  // The total rate above which this share of the requests is late in any order of service, even if
  // late requests never hold their key. Infinite if none.
  double hopeless_per_s(const objective& goal, double late_share) const;
};

}  // namespace lockmark::capacity
