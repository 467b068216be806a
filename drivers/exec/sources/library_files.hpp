// Selects the files of a library's folder that can affect how it runs. A checkout also holds
// results, logs, build output and other checkouts, which must not change a fingerprint.
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

#include "harness/base/files.hpp"

namespace lockmark::exec {

inline constexpr std::size_t max_library_files = 20'000;

struct library_listing {
  std::vector<std::filesystem::path> files;
  bool is_complete = true;  // false for a huge folder, and for a home folder, which is not searched
};

// Code and manifests anywhere in the folder, and data files inside its packages.
library_listing library_files(const std::filesystem::path& folder);

// Hidden entries, node_modules, virtual environments and caches.
bool is_hidden_or_installed(const std::filesystem::path& entry);

// Without dots and without a trailing separator.
std::filesystem::path normal_path(const std::filesystem::path& place);

// The path that `name` refers to from `folder`. Empty if it must not be sent to agents.
std::filesystem::path sendable_path(std::filesystem::path folder, const std::string& name);

// A log or a temporary file, which a running client may write.
bool is_output_file(const std::filesystem::path& file);

bool is_python_project(const std::filesystem::path& folder);
bool is_existing_folder(const std::filesystem::path& folder);

// Sorted. Empty if the folder cannot be read.
std::vector<std::filesystem::path> folder_entries(const std::filesystem::path& folder);

// Empty for a missing file, and for one that is too large to be a source.
std::string source_text(const std::filesystem::path& file);

}  // namespace lockmark::exec
