// The contents of capacity.json as metrics.
#pragma once

#include <cstddef>

#include "harness/output/metrics/conclusion.hpp"

namespace lockmark::metrics {

inline constexpr std::size_t most_studies = 32;
inline constexpr std::size_t most_steps = 64;  // of each search; the last ones are exported

void add_capacity(const nlohmann::ordered_json& capacity_json, family_builder& out);

}  // namespace lockmark::metrics
