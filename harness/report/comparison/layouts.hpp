// Each layout adds its title, tables, charts, notes and conclusion to a sheet.
#pragma once

#include "harness/report/comparison/comparison.hpp"

namespace lockmark::report {

void add_overview(const comparison& c, sheet& to);
void add_topologies(const comparison& c, sheet& to);
void add_sweep(const comparison& c, sheet& to);

}  // namespace lockmark::report
