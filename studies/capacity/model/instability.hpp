// Finds two reasons why a search confirms no rate: a service time that grows, and stalls that
// recur.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>

#include "studies/capacity/search/probed.hpp"

namespace lockmark::capacity {

// The service time of the first and the last steps of a search.
struct service_growth {
  double first_s = 0;
  double last_s = 0;
};

// Nothing unless the service time rose in nearly every step. That can also be an effect of the
// rising rates, so the study repeats a calibration run before it believes it.
std::optional<service_growth> find_service_growth(std::span<const probed> steps);

// A growth that the repeated run has confirmed.
struct slowdown {
  service_growth service;
  double before_per_s = 0;  // the throughput of that run, before and after the search
  double after_per_s = 0;
  std::string run;
};

struct stall_pattern {
  std::size_t count = 0;
  double length_s = 0;             // the median
  std::optional<double> period_s;  // if there were at least three, at regular intervals
  double lowest_per_s = 0;         // the lowest rate at which one occurred
};

// The longest kind of stall, without those that an overload or the load generator's host explains.
// Nothing if there is none of at least `shortest_s`.
std::optional<stall_pattern> find_stalls(std::span<const probed> steps, double shortest_s);

}  // namespace lockmark::capacity
