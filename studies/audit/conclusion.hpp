// Turns the finished cases into the result of an audit.
#pragma once

#include <deque>

#include "studies/audit/case_runner.hpp"

namespace lockmark::audit {

// Sets the cases, `is_complete` and, unless it is set already, `doubt`.
void conclude_cases(const std::deque<case_entry>& entries, audit_result& result);

}  // namespace lockmark::audit
