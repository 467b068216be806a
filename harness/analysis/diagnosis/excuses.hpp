// What the job's faults and the host's stalls excuse. Each excuse has a start, an end and a scope.
// Unserved intervals, errors, lost locks and failed attempts count as far as no excuse covers them.
#pragma once

#include "harness/analysis/result.hpp"
#include "harness/measure/check/progress_thresholds.hpp"

namespace lockmark::run {

struct excuse {
  std::int64_t from_ns = 0;
  std::int64_t until_ns = 0;
  std::optional<std::uint32_t> participant{};  // whose calls may fail; unset: everyone's
  bool blocks_keys = true;    // false for a death, whose keys the history marks one by one
  std::int64_t delay_ns = 0;  // as in fault_finding

  // A command without `for`. What follows it is reported, but does not make the run undecided.
  bool has_unknown_end() const { return !participant && from_ns == until_ns; }
};

inline std::int64_t time_in(const result& r, double at_s) {
  return r.window_start_ns + static_cast<std::int64_t>(at_s * 1e9);
}

// As bits, like unserved_interval::instances.
std::uint64_t instances_of(std::uint32_t participant, const config::job& job);

// One for each fault that is not harmless.
std::vector<excuse> fault_excuses(const result& r);

// How much of this period the excuses cover together.
std::int64_t covered_ns(std::vector<excuse> all, std::int64_t from_ns, std::int64_t until_ns);

// The sum of the errors and lost locks that no fault excuses.
trouble unexcused_trouble(const result& r);

// Of the attempts that no fault can have affected. Nothing if they are too few to tell.
std::optional<double> undisturbed_success_rate(const result& r);

}  // namespace lockmark::run
