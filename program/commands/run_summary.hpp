// The text that `run` and `report` print for one run.
#pragma once

#include <filesystem>
#include <string>

#include "harness/report/read.hpp"
#include "program/runner/commands.hpp"

namespace lockmark::cli {

void declare_verbose(CLI::App& app, bool& verbose);

// The short summary if standard output is a terminal, unless `verbose`. Otherwise the full report,
// whose line labels scripts rely on. `path` is the run's folder or its run.json.
std::string run_text(const context& c, const report::recorded_run& run,
                     const std::filesystem::path& path, bool verbose);

}  // namespace lockmark::cli
