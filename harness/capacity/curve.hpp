// The latency-versus-throughput curve of a rate search.
#pragma once

#include <cstddef>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "harness/capacity/report.hpp"

namespace lockmark::capacity {

// Lines of at most `width` columns. Empty if no step has enough attempts for a percentile.
std::vector<std::string> curve_lines(const findings& r, std::size_t width);

// Pixel coordinates for the SVG in page.mustache. Null if there is no curve.
nlohmann::ordered_json curve_drawing(const findings& r);

}  // namespace lockmark::capacity
