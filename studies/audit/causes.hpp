// Gives the failures of one bug one cause, so that reports show them as one finding.
#pragma once

#include <vector>

#include "studies/audit/stage/result.hpp"

namespace lockmark::audit {

void merge_causes(std::vector<case_result>& cases);

}  // namespace lockmark::audit
