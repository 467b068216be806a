// The metrics of a gate as tables for people.
#pragma once

#include <string>

#include "harness/output/sheet/sheet.hpp"
#include "studies/gate/report/outcome.hpp"

namespace lockmark::gate {

// Something else failed the candidate before there were enough pairs to decide any timing.
bool skipped_timings(const conclusion& c);

// Adds a table of each metric's change, interval and verdict. Without `lists_all_resources`, it has
// only the server resources that did not pass.
void add_changes(const outcome& o, report::sheet_section& to, bool lists_all_resources);

// The measured values, the tolerances and the sensitivity.
report::sheet_table statistics_table(const conclusion& c);

// The change in the in-memory control lock, with its interval.
std::string control_text(const outcome& o);

}  // namespace lockmark::gate
