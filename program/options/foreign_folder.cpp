#include "program/options/foreign_folder.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "harness/base/errors.hpp"
#include "harness/base/glob.hpp"
#include "program/options/saved_actions.hpp"
#include "runner/console/progress.hpp"
#include "runner/console/terminal.hpp"
#include "runner/saving/folder_origin.hpp"
#include "runner/saving/latest_result.hpp"

namespace lockmark::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view output_file_options =
    "--junit --history --otava --benchmark-json --bencher-json --invitation";

void refuse_special_entries(const fs::path& folder, bool allows_links) {
  std::error_code unknown;
  for (const auto& entry : fs::directory_iterator(folder, unknown)) {
    const bool is_link = entry.is_symlink(unknown);
    if (is_link ? allows_links : !entry.is_other(unknown)) continue;
    throw usage_error("--resume: {} is {}; remove it", printable(entry.path().string()),
                      is_link ? "a symbolic link" : "not a regular file");
  }
}

// Whether the file is in the folder, and is not reached through a link.
bool is_inside(const fs::path& folder, const fs::path& file) {
  std::error_code unknown;
  const fs::path real_folder = fs::canonical(folder, unknown);
  const fs::path real_file = fs::weakly_canonical(fs::absolute(file, unknown), unknown);
  return !unknown && real_file.string().starts_with(real_folder.string() + "/") &&
         !fs::is_symlink(file, unknown);
}

}  // namespace

void refuse_special_files(const fs::path& folder, const result_index& index) {
  refuse_special_entries(folder, true);
  for (const indexed_run& entry : index.runs) {
    const fs::path run = folder / entry.run;
    if (std::error_code missing; fs::is_symlink(run, missing)) {
      throw usage_error("--resume: {} is a symbolic link; remove it", printable(run.string()));
    }
    refuse_special_entries(run, false);
  }
}

void skip_outside_outputs(const fs::path& folder, std::vector<option_value>& saved) {
  const auto is_outside = [&folder](const option_value& option) {
    return matches_any(output_file_options, option.name) && !is_inside(folder, option.value);
  };
  const bool loses_history = std::ranges::any_of(saved, [&](const option_value& option) {
    return option.name == "--history" && is_outside(option);
  });
  std::erase_if(saved, [&](const option_value& option) {
    const bool needs_history = option.name == "--otava" && loses_history;
    if (!is_outside(option) && !needs_history) return false;
    print_message(fmt::format(
        "lockmark: warning: skipping the saved {} {}, because the folder was made elsewhere and {} "
        "is outside it; give the option again to write that file",
        option.name, printable(option.value), is_outside(option) ? "this path" : "its history"));
    return true;
  });
}

std::vector<option_value> exposed_inputs(const fs::path& folder, const result_index& index,
                                         std::vector<option_value> saved) {
  const fs::path shared = shared_folder(folder, index);
  const fs::path& top = shared.empty() ? folder : shared;
  const bool is_original = is_untouched_original(folder, index) && is_private_to_user(top);
  std::erase_if(saved, [&](const option_value& option) {
    const bool is_input = option.name.empty() || matches_any("--scenarios --targets", option.name);
    // The file itself may have been replaced by a link.
    const bool travels = is_inside(top, fs::path(option.value).replace_filename("any"));
    return !is_input || !travels || (is_original && is_private_to_user(option.value));
  });
  return saved;
}

void require_consent(const fs::path& folder, const result_index& index,
                     const std::vector<option_value>& saved, bool has_agreed) {
  if (saved.empty() && is_own_folder(folder, index)) return;
  const std::vector<std::string> actions = actions_needing_consent(saved, index.files);
  if (actions.empty()) return;
  std::error_code unknown;
  print_message(fmt::format(
      "lockmark: {} may have been made or changed by someone else. Resuming it in {} {}:",
      printable(folder.string()), printable(fs::current_path(unknown).string()),
      has_agreed ? "will" : "would"));
  for (const std::string& action : actions) fmt::print(stderr, "  {}\n", printable(action));
  for (const option_value& option : saved) {
    if (!matches_any(output_file_options, option.name)) continue;
    fmt::print(stderr, "  write {}\n", printable(option.value));
  }
  if (has_agreed || (isatty(STDIN_FILENO) != 0 && ask_yes_or_no("Continue?"))) return;
  throw usage_error("--resume: nothing was run or sent; add --yes if you trust this folder");
}

}  // namespace lockmark::cli
