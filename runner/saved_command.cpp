#include "runner/saved_command.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/base/errors.hpp"
#include "harness/base/input_file.hpp"
#include "runner/console/terminal.hpp"
#include "runner/next_step.hpp"
#include "runner/saving/command_ledger.hpp"
#include "runner/saving/result_index.hpp"

namespace lockmark::cli {

path_list subfolders_of(const std::filesystem::path& folder) {
  path_list all;
  std::error_code unreadable;
  for (const auto& entry : std::filesystem::directory_iterator(folder, unreadable)) {
    if (entry.is_directory(unreadable)) all.push_back(entry.path());
  }
  std::ranges::sort(all);
  return all;
}

path_list run_folders_of(const std::filesystem::path& folder) {
  path_list all = subfolders_of(folder);
  std::erase_if(all, [](const auto& one) { return !has_file(one / "run.json"); });
  return all;
}

report::recorded_run run_beside(const std::filesystem::path& file, const saved_json& name) {
  return report::read_run(file.parent_path() /
                          checked_run_name(name.get<std::string>(), file.string()));
}

std::string read_result_file(const std::filesystem::path& file) {
  return read_input_file(file, max_result_bytes);
}

report::output with_saved_findings(report::output result, const context& c,
                                   const saved_result& saved) {
  const std::filesystem::path folder = saved.file.parent_path();
  const auto index = read_index(folder, saved.command);
  if (index && !index->has_only_runs && !index->exit_status) {
    const std::string note =
        fmt::format("The command has not finished; continue with {} {} --resume {}", own_name(c),
                    saved.command, shell_word(folder.string()));
    print_message("lockmark: " + note);
    result.obligations.leave_open(verdicts::kind::completed, note);
  }
  result.obligations.add(saved_findings(folder, saved.command));
  result.command = saved.command;
  return result;
}

report::output open_result(const context& c, const saved_result& saved, const result_reader& read) {
  const std::filesystem::path folder = saved.file.parent_path();
  if (!has_file(saved.file)) {
    const std::string advice = saved.command == "audit"
                                   ? "run the audit again"
                                   : fmt::format("continue with {} {} --resume {}", own_name(c),
                                                 saved.command, shell_word(folder.string()));
    throw usage_error("UNDECIDED: {} has no result yet; {}", folder.string(), advice);
  }
  try {
    return with_saved_findings(read(saved.file), c, saved);
  } catch (const saved_json::exception&) {
    throw usage_error("{}: is damaged, or was not written by lockmark", saved.file.string());
  }
}

}  // namespace lockmark::cli
