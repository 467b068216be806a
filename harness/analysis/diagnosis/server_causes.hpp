// Compares what the servers reported (harness/api/server_work.hpp) with what the clients
// experienced.
//
// A server does many things that delay nobody, so its work counts only with the time that it can
// explain. A stall explains the attempts that arrive during it, if some took about as long. A step
// of each write explains a part of the calls that took at least as long as the step.
#pragma once

#include <optional>
#include <vector>

#include "harness/analysis/diagnosis/wait_analysis.hpp"

namespace lockmark::run {

// The commands that the servers counted; 0 if they report none.
double server_commands(const result& r);

// The share of the time that the busiest server spent on commands or on syncing its log, if the
// backend reports it.
std::optional<double> server_cpu_share(const result& r);
std::optional<double> server_fsync_share(const result& r);
std::optional<cause> saturated_server(const result& r);

struct server_stall {
  cause why;
  double each_ns = 0;
};
// The stall that cost the clients most.
std::optional<server_stall> find_server_stall(const result& r, const wait_analysis& waits);

// For each kind of work, the one that explains most of the time in calls.
std::vector<cause> find_server_steps(const result& r, const wait_analysis& waits);

// The items that each grant left on the servers, if they pile up.
std::optional<double> items_per_grant(const result& r);
// What the lock costs its servers, if that is much.
std::vector<message> server_costs(const result& r);

}  // namespace lockmark::run
