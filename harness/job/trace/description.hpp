// Tells the user how a trace was read.
#pragma once

#include <string>
#include <string_view>

#include "harness/job/trace/summary.hpp"

namespace lockmark::trace {

// The summary as it may be saved. Keys can be personal data, so they are named by rank: "#1".
summary with_ranks_for_keys(summary trace);

// For the terminal only, because it names the hottest keys. Several lines.
// `job_hold` is the hold time of the job, as text.
std::string describe_trace(std::string_view file, const summary& trace, std::string_view job_hold);

// Only the lines about rows that were skipped or changed. Empty if there are none.
std::string describe_losses(std::string_view file, const summary& trace);

// "skipped 3 rows: no key (2, first in line 7), a comment (line 1)". Empty if there are none.
std::string describe_skipped(const interpretation& read_as);

}  // namespace lockmark::trace
