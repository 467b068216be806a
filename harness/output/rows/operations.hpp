// The results of the operations of a mixed job, and the names of their metrics: "checkout.p99".
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "harness/output/rows/figures.hpp"
#include "harness/output/rows/read.hpp"
#include "harness/output/rows/row.hpp"

namespace lockmark::report {

// Operations and stages measure until the grant. In a job that writes, a plain "p99" would mean the
// whole operation.
std::string acquire_label(std::string_view percentile, bool writes);

// Whether a run has this figure for each operation too.
bool is_kept_by_operation(const figure& f);

// Empty for a job without operations, and for older runs.
std::vector<operation_row> operation_rows(const stored::run_record& run);

// The run with the figures of one operation in place of its totals. Throws usage_error if it has no
// such operation.
recorded_run operation_of(const recorded_run& run, std::string_view name);

}  // namespace lockmark::report
