// The metrics of a gate as tables for people.
#pragma once

#include <cstddef>
#include <string>

#include "harness/output/sheet/sheet.hpp"
#include "studies/gate/report/outcome.hpp"

namespace lockmark::gate {

// Something else failed the candidate before there were enough pairs to decide any timing.
bool skipped_timings(const conclusion& c);

// Each metric's change and verdict. A page also draws its interval against the tolerance.
report::sheet_table changes_table(const outcome& o, report::medium made_for);

// The same for one screen, with its legend. If rows must be left out, the worst come first.
report::sheet_section brief_changes(const outcome& o, std::size_t width, std::size_t most_rows);

// The measured values, the tolerances and the sensitivity.
report::sheet_table statistics_table(const conclusion& c);

// The change in the in-memory control lock, with its interval.
std::string control_text(const outcome& o);

}  // namespace lockmark::gate
