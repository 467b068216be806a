#include "drivers/exec/sources/adapter_files.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <vector>

#include "harness/base/errors.hpp"

namespace lockmark::exec {
namespace {

std::filesystem::path folder_in_variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

// /usr for /usr/bin/lockmark, and build/release for build/release/bin/lockmark.
std::filesystem::path install_prefix() {
  std::error_code unknown;
  return std::filesystem::read_symlink("/proc/self/exe", unknown).parent_path().parent_path();
}

std::filesystem::path cache_folder() {
  if (auto own = folder_in_variable("LOCKMARK_CACHE"); !own.empty()) return own;
  if (auto shared = folder_in_variable("XDG_CACHE_HOME"); !shared.empty()) {
    return shared / "lockmark";
  }
  const auto home = folder_in_variable("HOME");
  return home.empty() ? home : home / ".cache" / "lockmark";
}

}  // namespace

std::filesystem::path adapter_sources() {
  const auto installed = install_prefix() / "share" / "lockmark" / "clients";
  const auto checkout = install_prefix().parent_path().parent_path() / "clients";
  for (const auto& folder : {installed, checkout}) {
    if (access((folder / "launch").c_str(), X_OK) == 0) return folder;
  }
  throw usage_error(
      "the adapter helpers are missing from {}; install lockmark from a package or with cmake "
      "--install instead of copying only the program",
      installed.string());
}

std::filesystem::path fetch_folder() {
  if (auto given = folder_in_variable("LOCKMARK_INTEROP"); !given.empty()) return given;
  if (const auto cache = cache_folder(); !cache.empty()) return cache / "clients";
  throw usage_error("HOME is not set; set LOCKMARK_CACHE to a folder for downloaded clients");
}

std::vector<std::filesystem::path> cache_folders() {
  return {folder_in_variable("XDG_CACHE_HOME"), folder_in_variable("LOCKMARK_INTEROP"),
          cache_folder(), cache_folder() / "launch"};
}

bool is_version(std::string_view text) {
  const auto is_allowed = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '-' || c == '+' || c == '_';
  };
  return text.size() <= 100 && !text.starts_with('-') && std::ranges::all_of(text, is_allowed);
}

std::string find_adapter(std::string_view client, std::string_view version) {
  const std::string name = fmt::format("{}{}{}", client, version.empty() ? "" : "@", version);
  std::vector folders{folder_in_variable("LOCKMARK_INTEROP")};
  if (folders.front().empty()) {
    folders = {install_prefix().parent_path() / "interop"};
    if (!cache_folder().empty()) folders.push_back(fetch_folder());
  }
  for (const auto& folder : folders) {
    // A series such as redisson@3 is a link to the folder of its exact version, which results name.
    std::error_code not_a_link;
    const auto exact = std::filesystem::read_symlink(folder / name, not_a_link);
    const bool is_series = !not_a_link && exact.string().starts_with(fmt::format("{}@", client));
    const auto program = folder / (is_series ? exact.string() : name) / "adapter";
    if (access(program.c_str(), X_OK) == 0) return program;
  }
  throw usage_error("the external client for exec/{} is not installed; run lockmark fetch {}",
                    client, name);
}

}  // namespace lockmark::exec
