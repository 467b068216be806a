#include "studies/table/targets_file.hpp"

#include "drivers/connection_string.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/input_file.hpp"
#include "harness/base/utf8.hpp"
#include "harness/job/settings.hpp"
#include "harness/job/values/quantity.hpp"

namespace lockmark::cli {
namespace {

constexpr std::string_view example_target = "prod: redis://10.0.0.1:6379";

std::optional<config::problem> target_name_problem(std::string_view name) {
  bool has_control_character = false;
  for (std::string_view rest = name; !rest.empty();) {
    const utf8_character next = take_character(rest);
    if (!next.code)
      return config::problem{"the target name is not valid UTF-8; save the file as UTF-8"};
    has_control_character = has_control_character || !next.is_printable();
  }
  if (name.find_first_not_of(' ') == name.npos || has_control_character) {
    return config::problem{"a target name must not be empty or contain control characters"};
  }
  // Names are printed and stored without redaction.
  const bool has_login = name.find('@', name.find(':')) != name.npos;
  if (has_login || config::folded(name).find("password=") != name.npos) {
    return config::problem{fmt::format(
        "the target name appears to contain a password; write the name first, as in '{}'",
        example_target)};
  }
  return std::nullopt;
}

bool is_target_template(std::string_view key, bool reused) {
  return reused && (key.starts_with("x-") || key.starts_with('.'));
}

}  // namespace

std::vector<named_target> read_targets_file(const std::string& file) {
  const std::string text = read_input_file(file, max_config_bytes);
  std::vector<named_target> all;
  for (const config::setting& s :
       config::read_settings(text, file, {target_name_problem, is_target_template})) {
    if (s.kind != config::setting::form::text) {
      throw usage_error("{}:{}: {}: expected one URL after the name, as in '{}'", file, s.line,
                        s.key, example_target);
    }
    const auto target = connection_string::translate(s.text);
    if (!target) throw usage_error("{}:{}: {}: {}", file, s.line, s.key, target.error().sentence);
    all.push_back({s.key, target->url.starts_with("local:") ? target->url : s.text});
  }
  if (all.empty()) {
    throw usage_error("--targets: {} is empty; add a line such as '{}'", file, example_target);
  }
  return all;
}

}  // namespace lockmark::cli
