// Tells the result folders that this user made on this machine from all others.
//
// An index is signed with a key that stays in the user's state folder. It has no signature if an
// earlier release wrote it, or if the key could not be saved. The file system then decides.
#pragma once

#include <filesystem>
#include <string>

#include "runner/saving/result_index.hpp"

namespace lockmark::cli {

// Creates the key if necessary, and returns no_signature if that fails.
std::string signature_of(const result_index& index);

// A digest from which nobody can guess `text` without the user's key. Creates the key if necessary,
// and returns no_signature if that fails.
std::string private_digest(const std::string& text);

// Whether the user created each run folder at the time in its name, and nobody else can write to
// the folder or its index. A copy does not keep that time, and no archive can set it.
bool is_untouched_original(const std::filesystem::path& folder, const result_index& index);

// Whether the user owns the file, and nobody else can write to it.
bool is_private_to_user(const std::filesystem::path& file);

bool is_own_folder(const std::filesystem::path& folder, const result_index& index);

}  // namespace lockmark::cli
