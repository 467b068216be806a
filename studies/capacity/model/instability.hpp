// Finds changes during a search that make its steps incomparable: a service time that grows, one
// that drops after a warm-up, and stalls that recur.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>

#include "studies/capacity/search/probed.hpp"

namespace lockmark::capacity {

// The shortest service time in the first and in the last third of a search. Queues and noise can
// only add to it.
struct service_growth {
  double first_s = 0;
  double last_s = 0;
  // It rose by half, in nearly every step, and also without a rise in the rate.
  bool is_steady = false;
};

// Nothing unless the service time grew by more than the speed of a machine usually varies.
std::optional<service_growth> find_service_growth(std::span<const probed> steps);

// A growth, and a calibration run that was repeated after the search.
struct slowdown {
  service_growth service;
  double before_per_s = 0;
  double after_per_s = 0;
  std::string run;
  bool outlasts_run = false;  // that run, with new processes and new data, was slower too
  LOCKMARK_FIELDS(saved_as("first_service_s", service.first_s),
                  saved_as("last_service_s", service.last_s), before_per_s, after_per_s, run)
};

// The service times before and after the lock got much faster.
struct warm_up {
  double cold_s = 0;
  double warm_s = 0;
  double length_s = 0;  // of the steps up to the first fast one
  // The time that as many grants take at the lowest of their rates, which is that of a warm-up.
  double length_by_grants_s = 0;
};

std::optional<warm_up> find_warm_up(std::span<const probed> steps);

struct stall_pattern {
  std::size_t count = 0;
  double length_s = 0;             // the median
  std::optional<double> period_s;  // if there were at least three, at regular intervals
  double lowest_per_s = 0;         // the lowest rate at which one occurred
  LOCKMARK_FIELDS(count, length_s, period_s)
};

// The longest kind of stall, without those that an overload or the load generator's host explains.
// Nothing if there is none of at least `shortest_s`.
std::optional<stall_pattern> find_stalls(std::span<const probed> steps, double shortest_s);

}  // namespace lockmark::capacity
