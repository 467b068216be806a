#include "runner/next_step.hpp"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <system_error>

#include "harness/base/strings.hpp"

namespace lockmark::cli {
namespace {

// The program that a shell would start for the name; empty if none.
std::filesystem::path on_path(const char* name) {
  const char* const path = std::getenv("PATH");
  std::istringstream folders(path == nullptr ? "" : path);
  for (std::string folder; std::getline(folders, folder, ':');) {
    std::error_code none;
    const auto file = std::filesystem::path(folder) / name;
    if (std::filesystem::is_regular_file(file, none)) return file;
  }
  return {};
}

}  // namespace

std::string own_name(const context& c) {
  std::error_code none;
  const auto found = on_path("lockmark");
  if (!found.empty() && std::filesystem::equivalent(found, "/proc/self/exe", none)) {
    return "lockmark";
  }
  return c.arguments.empty() ? "lockmark" : shell_word(c.arguments.front());
}

std::string shell_word(const std::string& text) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 ||
           std::string_view("_-./").find(static_cast<char>(c)) != std::string_view::npos;
  };
  return std::ranges::all_of(text, is_plain) ? text : shell_quoted(text);
}

}  // namespace lockmark::cli
