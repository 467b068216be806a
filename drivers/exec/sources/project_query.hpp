// Asks the launcher's scripts which project an adapter belongs to, so that the fingerprint covers
// the project that the launcher builds. The program embeds clients/launcher/*_project.sh, because
// it must also fingerprint a command on a machine that has only the binary.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace lockmark::exec {

// Calls a shell function with $file and $folder set for the absolute path `adapter`, and returns
// the fields that it prints, which each end with a null byte. Nothing if the call fails.
std::optional<std::vector<std::string>> query_project(const char* function,
                                                      const std::filesystem::path& adapter);

}  // namespace lockmark::exec
