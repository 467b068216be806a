// One step of a rate search: the load to offer, and the result of offering it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "studies/capacity/search/evidence.hpp"

namespace lockmark::capacity {

enum class search_phase : std::uint8_t { ramp, refine, confirm };

// Rates have three significant digits, so that a reported rate is the one that was tested.
double three_digits(double per_s);  // rounds down
double three_digits_up(double per_s);

// A step misses the objectives if a smaller share of its attempts is granted.
inline constexpr double enough_granted = 0.99;

struct probe {
  double rate_per_s = 0;
  double length_s = 0;
  search_phase phase = search_phase::ramp;
  bool is_closing = false;  // it repeats the first step after the search has ended
};

struct probe_result {
  struct against {
    double allowed = 0;  // share of the attempts that may be late
    share_bounds late;
    // A stall is a time longer than the latency limit in which attempts waited and none was
    // granted. Each entry is the part of one stall that exceeded the limit.
    std::vector<double> stalls_s{};
  };
  std::vector<against> objectives;
  double granted_share = 1;  // of the attempts that were due
  double granted_per_s = 0;  // during the step, without the queue that it left behind
  std::uint64_t dropped = 0;
  growth_bounds backlog;
  bool overloaded = false;  // the queue kept growing
  // The load generator or its host lagged enough to explain the late attempts and the stalls.
  bool disturbed = false;
};

enum class outcome : std::uint8_t { passes, fails, unclear };

// "passes", "fails" or "unclear".
std::string name_of(outcome o);
std::string name_of(search_phase phase);

// Whether the bounds of one step decide the objectives.
outcome judge(const probe_result& r);
// True if no more attempts were late than allowed, whatever the certainty.
bool lies_within(const probe_result& r);

// The result of a step for one objective, in the form that the estimates use.
struct step_sample {
  double rate_per_s = 0;
  share_bounds late;
  // The step would have ended with nearly every attempt late if it had lasted long enough.
  bool overloaded = false;
  std::vector<double> stalls_s{};  // as in probe_result
  bool disturbed = false;

  double attempts() const { return static_cast<double>(late.attempts); }
  double length_s() const { return attempts() / rate_per_s; }
  double stalled_s() const;
  // The longest stall, or 0 if stalls were short or frequent. Overload causes such stalls, for
  // example under a CPU quota. If they have another cause, slower steps show them too.
  double rare_stall_s() const;
};

step_sample sample_of(double rate_per_s, const probe_result& r, std::size_t objective);

// Whether the step kept up and met every latency objective, but too many of its requests failed.
bool misses_only_grants(const probe_result& r);

// Adds `enough_granted` as a last objective, for which the failed attempts are the late ones.
probe_result with_grant_objective(probe_result r);

}  // namespace lockmark::capacity
