// A capacity report for one screen. It ends with the answer, its reason and the next step.
#pragma once

#include <string>
#include <vector>

#include "harness/output/sheet/sheet.hpp"
#include "studies/capacity/report/saved_study.hpp"

namespace lockmark::capacity {

void fill_brief_study(const saved_study& study, report::sheet& to);

// Puts the findings and notes that the conclusion lacks before it, the worst first.
void add_brief_notes(const study_list& studies, report::sheet& to);

// Adds the answer's fix, if it has one.
void add_next_step(const saved_answer& answer, report::sheet& to, const std::string& lead = "Next");

}  // namespace lockmark::capacity
