// Runs a prepared job and writes its run folder, or one folder per block if a gate started it.
#pragma once

#include "runner/execution/execute.hpp"

namespace lockmark::cli {

// The folder of a run, or of its first block.
std::filesystem::path run_folder_of(const run_request& e, const std::string& run_id);

// Adds the callbacks that write the folder to `s`. `settings` are added to the description of the
// servers, and replace facts of the same name. Throws as execute() does.
executed run_and_record(const run_request& e, run::setup& s, const local::run_settings& settings);

}  // namespace lockmark::cli
