// The tables that answer several wanted rates. Each is empty if there was only one.
#pragma once

#include "harness/output/sheet/sheet.hpp"
#include "studies/capacity/report/saved_study.hpp"

namespace lockmark::capacity {

// One row for each rate. `with_reasons` adds the reason and the fix of each answer.
report::sheet_table growth_table(const saved_study& study, bool with_reasons);

// One row for each study, under its label, and one column for each rate.
report::sheet_table growth_comparison(const study_list& studies,
                                      const std::vector<std::string>& labels);

}  // namespace lockmark::capacity
