// The pages of a capacity report. They are made from capacity.json, so a saved study looks the same
// as a new one. Fields that an older version did not write are left out.
#pragma once

#include <string>
#include <vector>

#include "harness/output/sheet/sheet.hpp"
#include "studies/capacity/report/saved_study.hpp"

namespace lockmark::capacity {

// All of these require that the objectives of each study are valid.

void fill_study(const saved_study& study, report::sheet& to);
// One row for each study, and their curves in one chart.
void fill_comparison(const study_list& studies, report::sheet& to);
// The plan and the evidence. `prefix` comes before the title of each section.
void add_details(const saved_study& study, const std::string& prefix, report::sheet& to);

}  // namespace lockmark::capacity
