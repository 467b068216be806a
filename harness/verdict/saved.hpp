// A verdict as JSON: the `conclusion` of a result, and the contents of a verdict file.
#pragma once

#include <nlohmann/json.hpp>

#include "harness/verdict/verdict.hpp"

namespace lockmark::verdicts {

nlohmann::ordered_json conclusion_json(const verdict& v);

// Its member `obligations`.
nlohmann::ordered_json obligations_json(const ledger& all);

// The obligations in what conclusion_json() wrote; none for null. A kind that only a later version
// knows counts as an unknown `completed`. Throws nlohmann::json::exception.
ledger read_obligations(const nlohmann::ordered_json& conclusion);

}  // namespace lockmark::verdicts
