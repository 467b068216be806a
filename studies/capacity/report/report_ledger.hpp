// The obligations of capacity studies, from their JSON.
#pragma once

#include <vector>

#include "harness/analysis/verdict/ledger.hpp"
#include "studies/capacity/report/saved_study.hpp"

namespace lockmark::capacity {

// `all` are the studies of the command. It is an error only if none of them meets its objectives at
// any rate.
verdicts::ledger ledger_of(const saved_study& study, const study_list& all);

}  // namespace lockmark::capacity
