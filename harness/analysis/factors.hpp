// The factors with which a run's measurements are compared. check/progress_thresholds.hpp has those
// of progress, and host/noise.hpp those of the host.
#pragma once

#include <cstdint>

namespace lockmark::run {

// Sizes ------------------------------------------------------------------------------------------

// A part of this size is most of the whole. It also lets a cause explain up to twice its own size,
// because the server and the clients measure different periods.
inline constexpr double most_share = 0.5;
// Removing a smaller part gains less than two runs of the same job differ.
inline constexpr double negligible_share = 0.1;
// Two timings of the same call differ by up to this factor between an idle and a busy machine.
inline constexpr double clear_factor = 3;
// From this share of the attempts on, failures reach p99.
inline constexpr double tail_share = 0.01;
// Fewer failures than this may be an accident.
inline constexpr std::uint64_t fewest_failures = 3;

constexpr double quotient(auto part, auto whole) {
  return static_cast<double>(part) / static_cast<double>(whole);
}
constexpr bool reaches(auto part, double share, auto whole) {
  return static_cast<double>(part) >= share * static_cast<double>(whole);
}
constexpr bool is_most(auto part, auto whole) {
  return reaches(part, most_share, whole);
}
constexpr bool is_negligible(auto part, auto whole) {
  return static_cast<double>(part) < negligible_share * static_cast<double>(whole);
}
constexpr bool reaches_tail(auto part, auto whole) {
  return reaches(part, tail_share, whole);
}

// Naming a cause ---------------------------------------------------------------------------------

// A cause is named if it has this share of the clients' waiting time.
inline constexpr double named_wait_share = 0.2;
// Queuing for keys or connections is normal below this share of the time in attempts.
inline constexpr double notable_queue_share = 0.25;
// Above these shares of the time, a resource is saturated.
inline constexpr double saturated_cpu_share = 0.85;
inline constexpr double saturated_fsync_share = 0.7;
inline constexpr double full_key_share = 0.9;
// More clients would soon wait for a pool whose connections are in use for this share of the time.
inline constexpr double busy_pool_share = 0.7;
// Healthy servers work this long for a write, and stall an average attempt for this long.
inline constexpr double usual_step_ns = 2e6;
inline constexpr double usual_stall_ns = 2e5;
// A latency belongs to a slow tail if it exceeds both this time and this many usual latencies.
inline constexpr double slow_tail_ns = 1e7;
inline constexpr double slow_tail_factor = 10;
// A thread waits for a core for at most this many time slices.
inline constexpr double most_slices_for_a_core = 20;
// An operation of a mix is blamed from this share of the waiting behind holders.
inline constexpr double long_operation_share = 0.4;
// A pool inside a library is named if releases end this share of the wait.
inline constexpr double hidden_pool_share = 0.3;
// A lock's cost is shown from this many commands, or items left on the server, per grant.
inline constexpr double many_commands_per_grant = 50;
inline constexpr double many_items_per_grant = 0.25;

// Outages and backlogs ---------------------------------------------------------------------------

// A gap between grants is an outage from this length, if it is also this many usual gaps long.
// Random arrivals leave such a gap once in 500 million.
inline constexpr double shortest_outage_ns = 2e8;
inline constexpr double gaps_per_outage = 20;
// A backlog that clears sooner than this comes from a burst of arrivals, and not from an overload.
inline constexpr double lasting_backlog_s = 1;

// Errors -----------------------------------------------------------------------------------------

// From this share of the calls of one kind, errors make a run INVALID.
inline constexpr double max_failed_share = 0.05;
// Errors belong to one server if this share of them names it.
inline constexpr double one_server_share = 0.9;

}  // namespace lockmark::run
