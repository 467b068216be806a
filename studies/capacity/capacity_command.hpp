// `lockmark capacity`: the highest rate that meets an objective, the answer for a wanted rate, and
// a plan.
#pragma once

#include <filesystem>

#include "harness/output/output.hpp"
#include "runner/context.hpp"
#include "studies/capacity/capacity_options.hpp"

namespace lockmark::cli {

// Returns the exit status. Throws usage_error.
int run_capacity(const context& c, capacity_options& g);

report::output open_capacity(const std::filesystem::path& file);

}  // namespace lockmark::cli
