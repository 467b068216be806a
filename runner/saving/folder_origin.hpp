// Tells the result folders that this user made on this machine from all others.
//
// An index is signed with a key that stays in the user's state folder. A folder has no signature if
// an earlier release made it, or if the key could not be saved. It then counts as the user's own if
// the file system says that the user created each run folder at the time in its name. A copy does
// not keep that time, and no archive can set it.
#pragma once

#include <filesystem>
#include <string>

#include "runner/saving/result_index.hpp"

namespace lockmark::cli {

// Replaces the signature in a folder from elsewhere, so that resuming never makes it trusted.
inline constexpr const char* foreign_signature = "foreign";

// Creates the key if necessary. Empty if that fails.
std::string signature_of(const result_index& index);

bool is_own_folder(const std::filesystem::path& folder, const result_index& index);

}  // namespace lockmark::cli
