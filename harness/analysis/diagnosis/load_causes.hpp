// Causes of waiting that follow from the job's own load: its clients, keys and burst.
#pragma once

#include <optional>

#include "harness/analysis/diagnosis/wait_analysis.hpp"

namespace lockmark::run {

// Whether an acquire of a free key takes longer under this load than alone.
bool calls_slow_each_other(const wait_analysis& waits);

// Whether something that lockmark cannot see makes the calls queue, even if the server's CPU is
// idle.
bool calls_queue(const result& r, const wait_analysis& waits);

// Whether the clients share keys, and each key admits a limited number of them.
bool holders_take_turns(const result& r);

// The share of the time in which all permits of all keys were in use. 0 if more clients bring more
// keys, or if holders need not wait for each other.
double key_utilization(const result& r);

// The same if a key also counts as in use during its release. It can exceed 1.
double key_occupancy(const result& r);

// Whether a closed loop's clients think for nearly all of their time, and leave their keys idle.
bool mostly_thinks(const result& r, const wait_analysis& waits);

// Each returns nothing unless the evidence shows this cause.
std::optional<cause> refused_further_keys(const result& r);
std::optional<cause> find_full_pool(const result& r, const wait_analysis& waits);
std::optional<cause> unindexed_rows(const result& r);
std::optional<cause> oversized_burst(const result& r);

// Whether the run was starved, and that can explain most of its time or its failures.
bool is_limited_by_cores(const result& r);
cause starved_machine(const result& r);

// Describes a run in which no cause dominates.
cause without_saturation(const result& r, const wait_analysis& waits);

// The remark that evenly spaced arrivals kept the clients from meeting, if they did.
std::optional<message> arrivals_without_contention(const result& r);

}  // namespace lockmark::run
