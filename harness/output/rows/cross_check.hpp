// Checks the rows of a table against each other.
#pragma once

#include <vector>

#include "harness/output/rows/row.hpp"

namespace lockmark::report {

// The scenarios of an overview.
inline constexpr const char* peak_scenario = "peak";
inline constexpr const char* latency_scenario = "one_client";
inline constexpr const char* hot_key_scenario = "contended";

// Among the rows of one lock on one target:
//  * A row that could not test mutual exclusion relies on the rows that did.
//  * If the lock failed without a fault, all rows are marked as those of a broken lock.
//  * A peak below the rate of one client is only a lower bound.
// `is_overview`: the table shows only the main metric of each scenario.
void cross_check(std::vector<row>& rows, bool is_overview = false);

}  // namespace lockmark::report
