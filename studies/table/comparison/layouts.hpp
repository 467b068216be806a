// Each layout describes a comparison with a title, tables, charts, notes and a conclusion.
#pragma once

#include "studies/table/comparison/comparison.hpp"
#include "studies/table/rows/findings.hpp"

namespace lockmark::report {

void add_overview(const comparison& c, layout_parts& to);
void add_topologies(const comparison& c, layout_parts& to);
void add_sweep(const comparison& c, layout_parts& to);
// For the other layouts: which rows meet --require and --fail, if those were given.
void add_limit_verdicts(const comparison& c, layout_parts& to);
// A part of add_sweep().
void add_sweep_verdicts(const comparison& c, const findings& found, layout_parts& to);

}  // namespace lockmark::report
