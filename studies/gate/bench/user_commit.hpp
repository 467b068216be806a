// The commit of the user's project that a gate session tests.
#pragma once

#include <filesystem>
#include <string>

namespace lockmark::cli {

// Returns the commit that a CI system has announced in the environment, or else HEAD of the working
// directory's repository. Empty if there is neither. `scratch` is a folder for a temporary file.
std::string detect_user_commit(const std::filesystem::path& scratch);

}  // namespace lockmark::cli
