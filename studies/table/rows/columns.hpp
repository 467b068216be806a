// The texts of a row that several tables share.
#pragma once

#include <string>
#include <vector>

#include "harness/base/lists.hpp"
#include "harness/output/rows/row.hpp"

namespace lockmark::report {

using row_refs = std::vector<const row*>;

inline row_refs refs_to(const std::vector<row>& rows) {
  return transformed(rows, [](const row& r) { return &r; });
}

// `wanted` takes a pointer to a row.
row_refs rows_where(const std::vector<row>& rows, auto wanted) {
  return filtered(refs_to(rows), wanted);
}

// REQUIRES: the name of a metric that has a column.
std::string metric_heading(std::string_view metric, language in);
// For a job that writes, "p99" is that of the whole operation, and the lock's is "acquire p99".
std::string span_heading(const figure& f, bool writes, language in);

// The costs to the server that are large in some row, or differ widely between the rows.
std::vector<std::string_view> notable_costs(const std::vector<const row*>& rows);

// With the value of a sweep: "contended, hold=5ms".
std::string scenario_text(const row& r, language in);

// " (165–180)" for a row of several runs, or nothing.
std::string range_text(const row& r, const figure& f);

// For a percentile at the timeout, the same percentile of the successful attempts. Else empty.
std::string grants_beside(const row& r, const figure& f);

// Whether all rows that were measured are of jobs that write. Tables then compare whole operations.
bool all_write(const std::vector<const row*>& rows);
// The metric for "p50" or "p99" in a table of these rows.
std::string latency_metric(const std::vector<const row*>& rows, std::string_view percentile);
// The products that had the rows of jobs that write; empty if there are none.
std::string databases_of(const std::vector<row>& rows);

// Whether some lock has rows on several topologies.
bool has_several_topologies(const std::vector<row>& rows);

// Whether the measurement can be used: "yes", or what is wrong with it.
std::string state_text(const row& r);

}  // namespace lockmark::report
