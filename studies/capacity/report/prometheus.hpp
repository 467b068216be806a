// The conclusions of `lockmark capacity` and `lockmark gate` as metrics. They are read from the
// commands' JSON documents, so they agree with the reports.
#pragma once

#include <cstddef>
#include <nlohmann/json_fwd.hpp>

#include "harness/metrics/family_builder.hpp"

namespace lockmark::metrics {

inline constexpr std::size_t most_studies = 32;
inline constexpr std::size_t most_steps = 64;  // of each search; the last ones are exported

void add_capacity(const nlohmann::ordered_json& capacity_json, family_builder& out);
void add_gate(const nlohmann::ordered_json& gate_json, family_builder& out);

}  // namespace lockmark::metrics
