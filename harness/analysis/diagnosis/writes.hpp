// The results of a job that writes, with the database as the judge. See harness/api/resource.hpp.
#pragma once

#include <optional>

#include "harness/analysis/cause.hpp"
#include "harness/analysis/result.hpp"

namespace lockmark::run {

// Adds the lost updates to the run's findings, except those that a control expects. Adds the last
// commits of dead participants, which only the database knows, to the throughput.
void judge_writes(result& r);

// Why the rows cannot show that the lock held; nothing if they can.
std::optional<message> why_writes_untested(const result& r);

// The time in which the stock was being sold: the window, or less if it ran out.
double selling_time_s(const result& r);

// If most attempts found nothing to buy, their time says little about the writes.
std::optional<cause> find_sell_out(const result& r);

// Without a lock, updates queue for their row inside the database, which looks like slow calls.
std::optional<cause> find_hot_row(const result& r);

// The time in calls to a resource, if it is a notable part of `busy_ns`.
std::optional<cause> find_slow_writes(const result& r, double busy_ns);

}  // namespace lockmark::run
