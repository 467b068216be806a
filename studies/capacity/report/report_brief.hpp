// The tables of a study's summary.
#pragma once

#include "harness/output/sheet/sheet.hpp"
#include "studies/capacity/report/saved_study.hpp"

namespace lockmark::capacity {

// One row for each wanted rate. Empty if there was only one.
report::sheet_table growth_table(const saved_study& study);

// The plan, the growth and the sweep, without their explanations.
void add_brief_tables(const saved_study& study, report::sheet& to);

}  // namespace lockmark::capacity
