// The text that `run` and `report` print for one run.
#pragma once

#include <filesystem>
#include <string>

#include "harness/output/rows/read.hpp"
#include "program/options/commands.hpp"

namespace lockmark::cli {

// One run in any output format. On a terminal, text is the short summary, unless `verbose`.
// Otherwise it is the full report, whose line labels scripts rely on. `path` is the run's folder or
// its run.json.
std::string run_report(const context& c, const report::recorded_run& run,
                       const std::filesystem::path& path, const std::string& format, bool verbose);

}  // namespace lockmark::cli
