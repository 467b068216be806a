// Finds and opens the saved result of a command. Reads files and runs nothing.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "harness/base/messages.hpp"
#include "harness/report/output.hpp"
#include "harness/report/read.hpp"
#include "program/options/commands.hpp"
#include "runner/saving/result_index.hpp"

namespace lockmark::cli {

struct saved_result {
  std::string command;
  std::filesystem::path file;  // COMMAND.json, which an unfinished command may not have written
};

struct result_view {
  language in = language::english;
  bool wide = false;
  bool verbose = false;
};

// `path` is a command's folder, its COMMAND.json, or the parent of a single such folder. Returns
// nothing for a run or a folder of runs. Throws usage_error if the path is ambiguous.
std::optional<saved_result> find_result(const std::filesystem::path& path);
// The run folders directly inside `path`, or else `path` itself.
std::vector<std::filesystem::path> runs_in(const std::filesystem::path& path);
// The table whose folder contains exactly these runs, if there is one.
std::optional<saved_result> table_of_runs(const std::vector<std::filesystem::path>& runs);

// Adds what kept the command of `saved` from passing. If it has not finished, also says so on
// standard error.
report::output with_saved_findings(report::output result, const context& c,
                                   const saved_result& saved);

// Throws usage_error.
report::output open_result(const context& c, const saved_result& saved, const result_view& view);

// The matrix of `lockmark faults`, with the runs that could not be made.
report::output fault_result(const std::vector<report::recorded_run>& runs,
                            std::vector<std::string> skipped,
                            const std::vector<failed_run>& failures);

}  // namespace lockmark::cli
