// What all commands need to open their saved results. Reads files and runs nothing.
#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "harness/base/files.hpp"
#include "harness/output/output.hpp"
#include "harness/output/rows/read.hpp"
#include "runner/context.hpp"

namespace lockmark::cli {

using path_list = std::vector<std::filesystem::path>;
using saved_json = nlohmann::ordered_json;
using result_reader = std::function<report::output(const std::filesystem::path& file)>;

struct saved_result {
  std::string command;
  std::filesystem::path file;  // COMMAND.json, which an unfinished command may not have written
};

// Sorted by name, which for run folders is their starting time.
path_list subfolders_of(const std::filesystem::path& folder);
path_list run_folders_of(const std::filesystem::path& folder);
report::recorded_run run_beside(const std::filesystem::path& file, const saved_json& name);
std::string read_result_file(const std::filesystem::path& file);

// Adds what kept the command of `saved` from passing. If it has not finished, also says so on
// standard error.
report::output with_saved_findings(report::output result, const context& c,
                                   const saved_result& saved);

// Throws usage_error if the file is missing or damaged.
report::output open_result(const context& c, const saved_result& saved, const result_reader& read);

}  // namespace lockmark::cli
