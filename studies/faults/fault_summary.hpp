// The parts of the fault report that give its answer.
#pragma once

#include <vector>

#include "studies/faults/fault_matrix.hpp"

namespace lockmark::report {

// Names the worst result, and counts the others.
void add_fault_answer(const std::vector<fault_cell>& cells, sheet& to);

// The timeline of the worst result that has one.
void add_worst_timeline(const std::vector<fault_cell>& cells, sheet& to);

// All results in at most 14 lines, the worst first.
void add_brief_results(const std::vector<fault_cell>& cells, sheet& to);

}  // namespace lockmark::report
