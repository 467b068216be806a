#include "drivers/exec/handshake_warnings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <filesystem>

#include "drivers/exec/sources/adapter_dependencies.hpp"
#include "harness/base/files.hpp"
#include "harness/base/lists.hpp"

namespace lockmark::exec {
namespace {

constexpr std::array<std::string_view, 13> adapter_features{
    "lease",           "renewable",        "watchdog",     "validity", "session-bound",
    "session timeout", "server-side wait", "no timeout",   "cancel",   "fair",
    "reentrant",       "shared mode",      "fencing token"};

constexpr std::array<std::string_view, 4> own_options{"client", "command", "server",
                                                      "hello_within"};

std::vector<std::filesystem::path> sources_of(const std::vector<std::string>& command) {
  std::vector<std::filesystem::path> all;
  for (const std::filesystem::path word : command) {
    std::error_code unknown;
    const bool is_source = is_adapter_source(word) && word.extension() != ".jar";
    if (!is_source || !std::filesystem::is_regular_file(word, unknown)) continue;
    all.append_range(find_local_sources(word).files);
  }
  return all;
}

// As a string literal, or as a property of the options.
bool mentions(const std::string& code, const std::string& name) {
  for (const char quote : {'"', '\'', '`'}) {
    if (code.find(quote + name + quote) != std::string::npos) return true;
  }
  const std::string property = "options." + name;
  for (auto at = code.find(property); at != std::string::npos; at = code.find(property, at + 1)) {
    const char next = code[at + property.size()];
    if (std::isalnum(static_cast<unsigned char>(next)) == 0 && next != '_') return true;
  }
  return false;
}

std::vector<std::string> unread_options(const answer& ready, const option_values& options) {
  std::vector<std::string> names;
  for (const auto& [name, value] : options) {
    const bool was_read =
        ready.unread_options && std::ranges::count(*ready.unread_options, name) == 0;
    if (!was_read && std::ranges::count(own_options, name) == 0) names.push_back(name);
  }
  return names;
}

}  // namespace

std::vector<std::string> handshake_warnings(const answer& ready, const option_values& options,
                                            const std::vector<std::string>& command) {
  std::vector<std::string> warnings;
  for (const std::string& name : ready.features) {
    if (std::ranges::count(adapter_features, name) > 0) continue;
    warnings.push_back(
        fmt::format("the adapter declares the unknown feature \"{}\", which has no effect; the "
                    "features are {}",
                    quoted_line(name), joined(adapter_features)));
  }
  std::vector<std::string> unread = unread_options(ready, options);
  if (unread.empty()) return warnings;
  const std::vector<std::filesystem::path> sources = sources_of(command);
  if (sources.empty() && !ready.unread_options) return warnings;
  for (const std::filesystem::path& file : sources) {
    if (unread.empty() || !is_adapter_source(file)) continue;
    const std::string code = readable_text(file);
    std::erase_if(unread, [&code](const std::string& name) { return mentions(code, name); });
  }
  const char* evidence = "the adapter never reads it";
  if (sources.empty()) evidence = "the adapter did not read it when it connected";
  if (!ready.unread_options) evidence = "the adapter's code does not mention it";
  for (const std::string& name : unread) {
    warnings.push_back(
        fmt::format("options.{} is set, but {}; check its spelling", quoted_line(name), evidence));
  }
  return warnings;
}

}  // namespace lockmark::exec
