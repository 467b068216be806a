#include "runner/next_step.hpp"

#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "harness/base/files.hpp"
#include "harness/base/strings.hpp"
#include "harness/base/url_text.hpp"

namespace lockmark::cli {
namespace {

// The program that a shell would start for the name; empty if none.
std::filesystem::path on_path(const char* name) {
  const char* const path = std::getenv("PATH");
  for (const std::string_view folder : lockmark::split(path == nullptr ? "" : path, ':')) {
    const auto file = std::filesystem::path(folder) / name;
    if (has_file(file)) return file;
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
  return all_of(text, "_-./") ? text : shell_quoted(text);
}

}  // namespace lockmark::cli
