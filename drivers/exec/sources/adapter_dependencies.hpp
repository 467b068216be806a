// Selects the local sources of an adapter, by following the references in its code and manifests.
// The same files are fingerprinted, select the launcher's cache entries, and are sent to agents.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace lockmark::exec {

struct local_sources {
  // Absolute. The adapter comes first, even if it does not exist.
  std::vector<std::filesystem::path> files;
  // The files of Python libraries at absolute or hidden paths. They only select cache entries: each
  // machine installs its own copy, which is fingerprinted as a dependency.
  std::vector<std::filesystem::path> unsent;
  std::vector<std::string> gaps;  // why files may be missing
};

// The adapter, its manifests, the local modules and libraries that they name, and the files that
// its string literals name. Never hidden files, node_modules or virtual environments.
local_sources find_local_sources(const std::filesystem::path& adapter);

// Whether the launcher knows the file's extension.
bool is_adapter_source(const std::filesystem::path& file);

}  // namespace lockmark::exec
