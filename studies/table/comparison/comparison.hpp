// The result of `lockmark table`. All formats are made from the same rows.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "harness/output/output.hpp"
#include "harness/output/rows/cross_check.hpp"
#include "harness/output/rows/row.hpp"

namespace lockmark::report {

enum class layout : std::uint8_t {
  overview,     // one row per lock
  topologies,   // one row per lock and cluster mode
  sweep,        // one row per lock, and one column per value of a job key
  by_scenario,  // one table per scenario, with all metrics
};

struct workload_text {
  std::string scenario;
  std::vector<message> clauses;
};

struct comparison {
  layout shape = layout::overview;
  std::vector<row> rows{};  // merged and sorted
  std::vector<workload_text> workloads{};
  std::uint64_t repeats = 1;
  bool fastest_first = true;
  // Of a sweep. A row's `sweep` is KEY=VALUE.
  std::string sweep_key{};
  std::vector<std::string> sweep_values{};
  bool full = false;  // adds tables of TPS by lock and cluster mode to Markdown and HTML
};

// With `wide`, text and Markdown show all metrics whatever the layout is. `cases` is empty.
output output_of(const comparison& c, language in, bool wide);

// The rows that both tables have, with the change from `a` to `b`, and then the other rows. A
// change counts as real only if the ranges of the runs do not overlap. A JUnit case fails if `b` is
// really worse, or if its lock failed.
output side_by_side(const comparison& a, const std::string& name_a, const comparison& b,
                    const std::string& name_b, language in);

}  // namespace lockmark::report
