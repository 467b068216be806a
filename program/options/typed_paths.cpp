#include "program/options/typed_paths.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/base/glob.hpp"
#include "harness/base/url_text.hpp"
#include "runner/next_step.hpp"

namespace lockmark::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view file_parameters =
    "*password-file ca cert key passfile sslcert sslkey sslrootcert sslcrl sslcrldir";

bool is_other_file_there(const fs::path& file, const fs::path& destination) {
  std::error_code missing;
  return fs::exists(file, missing) && !fs::equivalent(file, destination / file, missing);
}

std::string anchored_target(const std::string& target, const fs::path& destination) {
  std::string_view base = target;
  std::optional<std::string_view> rest = cut_at(base, '?');
  std::string result(base);
  for (char separator = '?'; rest; separator = '&') {
    std::string_view pair = *rest;
    rest = cut_at(pair, '&');
    std::string_view name = pair;
    const auto file = percent_decoded(cut_at(name, '=').value_or(""));
    result += separator;
    if (matches_any(file_parameters, name) && file && is_other_file_there(*file, destination)) {
      result += fmt::format("{}={}", name, percent_encoded(fs::absolute(*file).string(), "-._~/"));
    } else {
      result += pair;
    }
  }
  return result;
}

}  // namespace

std::string anchored_value(const option_value& option, const fs::path& destination) {
  if (option.name == "--launch") return anchored_command(option.value);
  if (option.name == "--on") return anchored_target(option.value, destination);
  // A job or a client may be a built-in name instead of a file.
  const bool may_be_name = option.name.empty() || matches_any("--client --scenarios", option.name);
  std::error_code missing;
  if (!option.is_path || (may_be_name && !fs::exists(option.value, missing))) return option.value;
  return fs::absolute(option.value).string();
}

std::string anchored_command(const std::string& command) {
  return fmt::format("cd {} || exit; {}", shell_word(fs::current_path().string()), command);
}

}  // namespace lockmark::cli
