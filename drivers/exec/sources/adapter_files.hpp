// Locates the adapter sources that come with lockmark, and the adapters built from them.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

namespace lockmark::exec {

// The source tree's clients/ folder, or its installed copy. Throws usage_error if it is missing.
std::filesystem::path adapter_sources();

// The folder that `lockmark fetch` builds into: LOCKMARK_INTEROP, or the user's cache. Throws
// usage_error if there is neither.
std::filesystem::path fetch_folder();

// The folders in which lockmark, and the package managers that it starts, keep their caches.
std::vector<std::filesystem::path> cache_folders();

// Whether `text` can name a library's version and be part of a folder name.
bool is_version(std::string_view text);

// The program of a shipped client, in the fetch folder or in the build tree's interop folder. An
// empty `version` selects the default, and a series such as "5" selects the version that `lockmark
// fetch` last chose for it. Throws usage_error if it is not built.
std::string find_adapter(std::string_view client, std::string_view version = {});

}  // namespace lockmark::exec
