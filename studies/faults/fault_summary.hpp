// The parts of the fault report that give its answer.
#pragma once

#include <vector>

#include "studies/faults/fault_matrix.hpp"

namespace lockmark::report {

// The conclusion, which names the worst result and counts the others, the timeline of the worst
// result that has one, and the summary's list of results.
void add_fault_summary(const std::vector<fault_cell>& cells, sheet& to);

}  // namespace lockmark::report
