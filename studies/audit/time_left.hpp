// The progress of an audit, with an estimate of the time that it still needs.
#pragma once

#include <cstdint>
#include <deque>

#include "studies/audit/audit.hpp"
#include "studies/audit/case_runner.hpp"

namespace lockmark::audit {

// `lanes` is the number of cases that run at the same time.
audit_progress progress_of(const std::deque<case_entry>& entries, std::uint32_t lanes,
                           time_point now);

}  // namespace lockmark::audit
