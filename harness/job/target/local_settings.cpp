#include "harness/job/target/local_settings.hpp"

#include <fmt/core.h>

#include "harness/base/redact.hpp"
#include "harness/base/url_text.hpp"

namespace lockmark::config {

std::optional<problem> setting_problem(std::string_view name, std::string_view value) {
  if (!all_of(name, "-_.") || !all_of(name.substr(0, 1), "")) {
    return problem{
        "has a setting with an invalid name; write it without leading dashes, as in "
        "local:NAME?SETTING=VALUE"};
  }
  if (names_a_secret(name) || find_secret_value(value) != value.npos) {
    return problem{fmt::format(
        "sets {}, which may hold a password; remove it, because lockmark creates the logins of "
        "local servers and records their settings",
        name)};
  }
  // A server would read "--x" as its next option.
  if (!all_of(value, setting_marks) || value.starts_with("--")) {
    return problem{fmt::format(
        "has an invalid value for {}; use only letters, digits and the characters \"{}\", and do "
        "not start with \"--\"",
        name, setting_marks)};
  }
  return std::nullopt;
}

}  // namespace lockmark::config
