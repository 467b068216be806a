#include "program/commands/report/saved_result.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>

#include "harness/base/errors.hpp"
#include "harness/base/lists.hpp"
#include "runner/saving/command_ledger.hpp"
#include "runner/saving/latest_result.hpp"
#include "runner/saving/result_index.hpp"
#include "studies/audit/audit_command.hpp"
#include "studies/capacity/capacity_command.hpp"
#include "studies/claims/claims_command.hpp"
#include "studies/faults/faults_command.hpp"
#include "studies/gate/gate_command.hpp"
#include "studies/table/saved_table.hpp"

namespace lockmark::cli {
namespace {

constexpr std::array commands_with_results{"table",  "capacity", "gate",
                                           "faults", "claims",   "audit"};

std::vector<saved_result> results_in(const std::filesystem::path& folder) {
  std::vector<saved_result> all;
  for (const char* command : commands_with_results) {
    const std::filesystem::path file = folder / fmt::format("{}.json", command);
    // The index alone means that the command was stopped before it wrote a result.
    const auto index = has_file(file) ? std::nullopt : read_index(folder, command);
    const bool has_begun =
        (index && !index->has_only_runs) || has_file(verdict_file(folder, command));
    if (has_file(file) || has_begun) all.push_back({command, file});
  }
  return all;
}

saved_result latest_in(const std::filesystem::path& folder, const std::string& command) {
  return {command, latest_folder(folder, command) / (command + ".json")};
}

report::output read_result(const context& c, const saved_result& saved, const result_view& view) {
  const std::filesystem::path& file = saved.file;
  if (saved.command == "table") return read_table(file.parent_path()).output(view.in, view.wide);
  if (saved.command == "capacity") return open_capacity(file);
  if (saved.command == "faults") return open_faults(file);
  if (saved.command == "claims") return open_claims(c, file);
  if (saved.command == "gate") return open_gate(file);
  return open_audit(file, view.verbose);
}

}  // namespace

std::optional<saved_result> find_result(const std::filesystem::path& path) {
  if (has_file(path)) {
    for (const char* command : commands_with_results) {
      const std::string name = fmt::format("{}.json", command);
      if (path.filename() != name && path.filename() != index_file({}, command)) continue;
      return latest_in(path.has_parent_path() ? path.parent_path() : ".", command);
    }
    return std::nullopt;
  }
  if (has_file(path / "run.json")) return std::nullopt;
  std::vector<saved_result> found = results_in(path);
  if (found.empty() && run_folders_of(path).empty()) {
    for (const std::filesystem::path& folder : subfolders_of(path)) {
      std::ranges::copy(results_in(folder), std::back_inserter(found));
    }
  }
  if (found.empty()) return std::nullopt;
  if (found.size() == 1) return latest_in(found.front().file.parent_path(), found.front().command);
  throw usage_error("{} contains several results; choose from {}", path.string(),
                    joined(found, [](const saved_result& r) { return r.file.string(); }));
}

std::vector<std::filesystem::path> runs_in(const std::filesystem::path& path) {
  path_list inside = has_file(path / "run.json") ? path_list{} : run_folders_of(path);
  return inside.empty() ? path_list{path} : inside;
}

std::optional<saved_result> table_of_runs(const std::vector<std::filesystem::path>& runs) {
  std::set<std::filesystem::path> given;
  for (const auto& run : runs) given.insert(std::filesystem::weakly_canonical(run / "run.json"));
  const std::filesystem::path folder = given.begin()->parent_path().parent_path();
  const auto index = has_file(folder / "table.json") ? read_index(folder, "table") : std::nullopt;
  if (!index) return std::nullopt;
  std::set<std::filesystem::path> listed;
  for (const indexed_run& entry : index->runs) listed.insert(folder / entry.run / "run.json");
  if (listed != given) return std::nullopt;
  return saved_result{"table", folder / "table.json"};
}

report::output open_result(const context& c, const saved_result& saved, const result_view& view) {
  return open_result(c, saved, [&](const auto&) { return read_result(c, saved, view); });
}

}  // namespace lockmark::cli
