// The result of `lockmark table` as a sheet. CSV and JSON are written from the same rows.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "harness/report/row.hpp"
#include "harness/report/sheet/sheet.hpp"

namespace lockmark::report {

// The scenarios of an overview.
inline constexpr const char* peak_scenario = "peak";
inline constexpr const char* latency_scenario = "one_client";
inline constexpr const char* hot_key_scenario = "contended";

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
};

sheet sheet_of(const comparison& c, language in);

}  // namespace lockmark::report
