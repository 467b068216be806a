// Little's law as a check of the harness: two independent accounts of attempts in flight must
// agree.
//
// One is a gauge, sampled evenly in time during the run; the other is the time integral of all
// attempts' stamps over the same window. Wrong stamps (a lost attempt, a mixed-up clock, two stamps
// swapped) make them differ.
#pragma once

#include <span>

namespace lockmark::stats {

struct littles_law_check {
  bool checked = false;  // false with fewer than 20 samples: nothing can be said
  bool failed = false;   // differs by more than 5 % and by more than 4 standard errors
  double sampled_mean = 0;
  double stamped_mean = 0;
  double relative_difference = 0;  // sampled minus stamped, relative to the larger; -1..1
  double standard_error = 0;       // of sampled_mean, by batch means; in attempts
};

constexpr double littles_law_tolerance = 0.05;
constexpr double littles_law_errors = 4;

// `gauge`: attempts in flight, sampled evenly over the window of `stamped_mean`. Both conditions
// are needed: a busy run's sampling error is tiny, an idle run's relative difference is large.
littles_law_check check_littles_law(std::span<const double> gauge, double stamped_mean);

}  // namespace lockmark::stats
