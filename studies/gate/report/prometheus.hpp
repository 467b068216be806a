// The contents of gate.json as metrics.
#pragma once

#include "harness/output/metrics/conclusion.hpp"

namespace lockmark::metrics {

void add_gate(const nlohmann::ordered_json& gate_json, family_builder& out);

}  // namespace lockmark::metrics
