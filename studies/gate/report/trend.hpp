// The metrics of a gate history over time, for `lockmark report`.
#pragma once

#include <vector>

#include "harness/output/output.hpp"
#include "studies/gate/report/history.hpp"

namespace lockmark::gate {

// Each combination of job and lock gets its own tables and charts, and a JUnit case for its latest
// verdict. JSON is an array of all records, and CSV is that of otava_csv().
report::output output_of(const std::vector<history_record>& history);

}  // namespace lockmark::gate
