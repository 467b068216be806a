// The demand on the keys of a workload. It follows from the job or its trace, so it is known before
// any load is generated, and no server can change it.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <string>
#include <vector>

#include "harness/job/job.hpp"
#include "harness/job/trace/summary.hpp"
#include "studies/capacity/search/objective.hpp"

namespace lockmark::capacity {

// Keys with about the same demand.
struct key_group {
  double keys = 1;
  double share = 0;   // of all requests, for each key
  double hold_s = 0;  // the mean
};

struct key_demand {
  // The busiest keys come first. Empty if no two clients ever use the same key.
  std::vector<key_group> groups;
  std::string hottest_name;  // empty unless a trace names the key
  double mean_hold_s = 0;
  double hold_second_moment = 1;  // the mean square, in units of the squared mean
  double hold_sigma = 0;          // of lognormal holds; 0 for others
  double longest_hold_s = 0;      // of a trace that has hold times
  std::vector<objective> objectives;
  // For each objective, the mean time by which a hold outlasts its limit. Empty unless arrivals are
  // independent of each other.
  std::vector<double> held_beyond_s;
  // The keys of a trace queue like those of independent arrivals at this multiple of the rate.
  double burst_factor = 1;
  // For each objective, the rate above which a trace's bursts make `hopeless_share()` late.
  std::vector<double> hopeless_per_s;
  double holders = 1;            // of one key at a time
  double patience_s = HUGE_VAL;  // how long a request waits for its key before it fails
  double retry_s = HUGE_VAL;     // the longest pause between two tries, if waiters poll

  // The share of the time for which the hottest key would have to be held. It can exceed 1.
  double utilization(double rate_per_s) const;
  double hottest_share() const { return groups.empty() ? 0 : groups.front().share; }
};

// Far enough above the allowed share that no order of service could avoid missing the objective.
inline double hopeless_share(const objective& goal) {
  return std::min(2 * goal.allowed(), (1 + goal.allowed()) / 2);
}

// `holders` may hold one key at a time; 0 means any number.
key_demand demand_of(const config::job& job, std::uint32_t holders,
                     const std::vector<objective>& objectives);
// The same for the period of the trace that the job selects. Throws usage_error.
key_demand demand_of_trace(const config::job& job, const std::string& spool,
                           const trace::summary& summary, std::uint32_t holders,
                           const std::vector<objective>& objectives);

// The middle of the ten seconds of a trace in which one key is held the longest. `usual_hold_s`
// applies to requests without a hold time. Throws usage_error.
duration hottest_moment(const std::string& spool, std::uint64_t rows, double usual_hold_s);

}  // namespace lockmark::capacity
