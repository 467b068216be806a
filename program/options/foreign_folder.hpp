// The rules for resuming a folder that this user did not make on this machine (see SECURITY.md).
// Its options, and the job and target files that they name, may have been written by anyone.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "runner/saving/result_index.hpp"

namespace lockmark::cli {

// One value of a command's option, as --resume handles it.
struct option_value {
  std::string name;  // empty for an argument
  std::string value;
  bool is_flag = false;
  bool is_path = false;
};

// Throws usage_error if the folder has a device or a pipe, or if a run has a symbolic link.
void refuse_special_files(const std::filesystem::path& folder, const result_index& index);

// Removes the options that would write outside the folder, with a warning for each.
void skip_outside_outputs(const std::filesystem::path& folder, std::vector<option_value>& saved);

// In the user's own folder: the options whose job or targets file is in the folder, if that has
// been copied or is open to others. The signature does not cover what is in these files.
std::vector<option_value> exposed_inputs(const std::filesystem::path& folder,
                                         const result_index& index,
                                         std::vector<option_value> saved);

// If the options would run a command or send a secret, shows what they would do and asks, unless
// the user has agreed already. Throws usage_error without consent.
void require_consent(const std::filesystem::path& folder, const result_index& index,
                     const std::vector<option_value>& saved, bool has_agreed);

}  // namespace lockmark::cli
