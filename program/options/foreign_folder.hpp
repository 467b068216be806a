// The rules for resuming a folder that this user did not make on this machine (see SECURITY.md).
// Its options, and the job and target files that they name, may have been written by anyone.
#pragma once

#include <filesystem>
#include <vector>

#include "program/options/option_value.hpp"
#include "runner/saving/result_index.hpp"

namespace lockmark::cli {

// Throws usage_error if the folder has a device or a pipe, or if a run has a symbolic link.
void refuse_special_files(const std::filesystem::path& folder, const result_index& index);

// Removes the options that would write outside the folder, with a warning for each.
void skip_outside_outputs(const std::filesystem::path& folder, std::vector<option_value>& saved);

// If the options would run a command or send a secret, shows what they would do and asks, unless
// the user has agreed already. Throws usage_error without consent.
void require_consent(const std::filesystem::path& folder, const std::vector<option_value>& saved,
                     bool has_agreed);

}  // namespace lockmark::cli
