// The holders of a key over time, with the injected faults and the overlaps.
#pragma once

#include <cstddef>

#include "harness/output/sheet/sheet.hpp"

namespace lockmark::report {

// Shows the holds around the first violation in a run.json, or else its first holds. Each kind of
// fault has a lane, followed by the clients in the order of their first hold. If there are more
// than `most_holders` clients, the last lane combines the rest, and those in the earliest overlaps
// keep their own. No lane is empty. There are no lanes if the run recorded no holds.
sheet_timeline hold_timeline(const stored::run_record& run, std::size_t most_holders);

bool has_span(const sheet_timeline& timeline, span_kind kind);

}  // namespace lockmark::report
