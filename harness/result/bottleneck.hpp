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
  // "outage", "hot_key", "server", "pool", "clients", "load_generator", or "none" if an open loop
  // saturated nothing.
  std::string_view kind;
  message advice;

  // Shares of the time that clients spent in attempts.
  double key_wait_share = 0;
  double pool_wait_share = 0;
};

// The share of the time that the busiest server spent on commands or on syncing its log, if the
// backend reports it.
std::optional<double> server_cpu_share(const result& r);
std::optional<double> server_fsync_share(const result& r);

// Nothing if no attempt reached the lock. REQUIRES: the run's validity has been judged.
std::optional<bottleneck> find_bottleneck(const result& r);

}  // namespace lockmark::run
