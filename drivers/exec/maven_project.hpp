// Finds the Maven project that a Java adapter belongs to, and the files that its build reads.
// clients/launcher/java_project.sh applies the same rules to decide when to build it again.
#pragma once

#include <filesystem>
#include <vector>

namespace lockmark::exec {

// The POMs, the main sources and resources, and the paths that the POMs name, for every module of
// the nearest project at or above `folder`. Stops soon after max_library_files.
std::vector<std::filesystem::path> maven_project_files(const std::filesystem::path& folder);

}  // namespace lockmark::exec
