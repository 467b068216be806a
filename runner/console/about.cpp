#include "runner/console/about.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "harness/analysis/saving/build_info.hpp"

namespace lockmark::cli {
namespace {

struct library {
  const char* name;
  const char* version;  // of Debian's package that it was built with; "unknown" elsewhere
  const char* linked;   // "compiled in" or "shared"
  const char* licence;  // its SPDX identifier
};

// From the table in deploy/package/libraries.cmake.
constexpr library linked_libraries[] = {
#include "lockmark_libraries.inc"  // made when CMake is configured
};

}  // namespace

std::string build_text() {
  const run::build_info b = run::this_build();
  return fmt::format("lockmark {} ({}{})", b.version, b.git_revision.substr(0, 12),
                     b.git_dirty ? ", changed" : "");
}

std::string about() {
  const run::build_info build = run::this_build();
  std::string text = fmt::format(
      "lockmark {}\n"
      "revision  {}{}\n"
      "compiler  {}, {}{}{}\n"
      "license   Apache-2.0\n\n",
      build.version, build.git_revision, build.git_dirty ? ", with uncommitted changes" : "",
      build.compiler, build.build_type,
      build.sanitizers.empty() ? "" : ", sanitizers: ", build.sanitizers);
  std::size_t name = 0, version = 0;
  for (const library& each : linked_libraries) {
    name = std::max(name, std::string_view(each.name).size());
    version = std::max(version, std::string_view(each.version).size());
  }
  const auto row = [&](const library& each) {
    text += fmt::format("{:{}}  {:{}}  {:11}  {}\n", each.name, name, each.version, version,
                        each.linked, each.licence);
  };
  row({"library", "version", "linked", "license"});
  for (const library& each : linked_libraries) row(each);
  text.pop_back();
  return text;
}

}  // namespace lockmark::cli
