// A verdict as it is saved: the `conclusion` of a result, and the contents of a verdict file.
#pragma once

#include <nlohmann/json.hpp>
#include <vector>

#include "harness/analysis/stored/run_record.hpp"
#include "harness/analysis/verdict/verdict.hpp"

namespace lockmark::verdicts {

stored::conclusion_section conclusion_record(const verdict& v);
nlohmann::ordered_json conclusion_json(const verdict& v);

// Its member `obligations`.
std::vector<stored::obligation> obligation_records(const ledger& all);

// The obligations in what conclusion_json() wrote. A kind that only a later version knows counts as
// an unknown `completed`.
ledger read_obligations(const stored::conclusion_section& conclusion);

}  // namespace lockmark::verdicts
