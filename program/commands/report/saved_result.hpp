// Finds and opens the saved result of a command. Reads files and runs nothing.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "harness/base/messages/messages.hpp"
#include "harness/output/output.hpp"
#include "runner/saved_command.hpp"

namespace lockmark::cli {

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

// Throws usage_error.
report::output open_result(const context& c, const saved_result& saved, const result_view& view);

}  // namespace lockmark::cli
