#include "studies/audit/rerun_words.hpp"

#include "drivers/connection_string.hpp"
#include "harness/base/redact.hpp"
#include "harness/job/redaction.hpp"

namespace lockmark::cli {

std::string target_to_rerun(const std::string& given) {
  const auto read = connection_string::translate(given);
  if (!read) return config::redacted_target(given);
  const config::target& whole = read->target;
  const bool is_elsewhere = whole.password_from.rotates() || whole.query.contains("password-env");
  const bool is_open = whole.sentinel_password.empty() && (whole.password.empty() || is_elsewhere);
  const bool has_hidden_parameter = whole.redacted().contains("=***");
  if (is_open && !has_hidden_parameter && without_credentials(read->url) == read->url) {
    return read->url;
  }
  // A URL that names a file or variable for its password needs no placeholder for it.
  std::string shown = whole.redacted();
  constexpr std::string_view placeholder = ":***@";
  const std::size_t at = shown.find(placeholder);
  if (!is_elsewhere || at == std::string::npos) return shown;
  return shown.replace(at, placeholder.size(), shown[at - 1] == '/' ? "" : "@");
}

std::string setting_to_rerun(const std::string& setting) {
  constexpr std::string_view key = "options.command=";
  std::string shown = config::redacted_setting(setting);
  if (!setting.starts_with(key) || shown.substr(key.size()) == hidden) return shown;
  // Reports leave out the program's folder, which the command needs.
  const std::size_t program = setting.find_first_not_of(' ', key.size());
  const std::string path = setting.substr(program, setting.find(' ', program) - program);
  return shown.insert(key.size(), path.substr(0, path.rfind('/') + 1));
}

}  // namespace lockmark::cli
