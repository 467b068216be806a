// The resource that limited a run, and what to change.
#pragma once

#include <optional>
#include <string_view>

#include "harness/base/messages.hpp"

namespace lockmark::run {

struct result;

// A server that uses this share of a core for its commands is saturated.
inline constexpr double saturated_cpu_share = 0.85;

struct bottleneck {
  // The values are listed under "Bottleneck" in docs/design/measurement.md.
  std::string_view kind;
  message advice;  // the finding, and a remedy if one is known to help

  // Shares of the time that clients spent in attempts.
  double key_wait_share = 0;
  double pool_wait_share = 0;

  // The kind among those that name a resource, for code that asks only what was saturated.
  std::string_view resource() const;
  // Whether the requests of one cycle and one hand-off would show more.
  bool is_in_requests() const {
    return kind == "slow_acquire" || kind == "slow_release" || advice.id == "bottleneck_late_wake";
  }
};

// The share of the time that the busiest server spent on commands or on syncing its log, if the
// backend reports it.
std::optional<double> server_cpu_share(const result& r);
std::optional<double> server_fsync_share(const result& r);

// Nothing if no attempt reached the lock. REQUIRES: the run's validity has been judged.
std::optional<bottleneck> find_bottleneck(const result& r);

}  // namespace lockmark::run
