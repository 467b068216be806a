// Selects the local files that an adapter needs, by following the references in its source.
#pragma once

#include <filesystem>

#include "harness/agents/run_inputs.hpp"

namespace lockmark::agents {

// The adapter, its manifest, the local modules that it imports, and the files that its string
// literals name. Never hidden files, node_modules or virtual environments. The search stops just
// beyond max_files_in_set.
file_set adapter_file_set(const std::filesystem::path& adapter);

// Whether the launcher knows the file's extension.
bool is_adapter_source(const std::filesystem::path& file);

}  // namespace lockmark::agents
