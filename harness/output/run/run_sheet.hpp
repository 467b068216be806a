// One run as a sheet: the verdict first, then the results.
#pragma once

#include <filesystem>
#include <string>

#include "harness/output/output.hpp"
#include "harness/output/rows/read.hpp"

namespace lockmark::report {

// The summary draws a histogram from the latency log in `folder`, if it can be read, and ends with
// `details_command`, if there is one. The sheet's HTML is a part of html::page().
output run_output(const recorded_run& run, const std::filesystem::path& folder = {},
                  const std::string& details_command = "");

}  // namespace lockmark::report
