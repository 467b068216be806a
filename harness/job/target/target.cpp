#include "harness/job/target/target.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/base/redact.hpp"
#include "harness/base/strings.hpp"
#include "harness/base/url_text.hpp"
#include "harness/job/target/local_settings.hpp"
#include "harness/job/target/scheme.hpp"
#include "harness/job/values/public_value.hpp"

namespace lockmark::config {
namespace {

// A host as it is written in a URL. A socket's path is percent-encoded, and has a port only if that
// is not the default.
std::string url_host(const host_port& h, std::uint16_t default_port) {
  if (!h.is_unix_socket()) return to_string(h);
  return percent_encoded(h.host) + (h.port == default_port ? "" : fmt::format(":{}", h.port));
}

// Prints the parts of a target, percent-encoded; parts that contain a password of it are hidden.
class part_printer {
 public:
  explicit part_printer(const target& t) {
    for (const std::string& password : {t.password, t.sentinel_password, t.tls.key_password}) {
      // Many names contain shorter ones.
      if (password.size() >= 4) passwords_.push_back(password);
    }
  }

  std::string show(std::string_view part, std::string_view also_allowed = unreserved) const {
    return guard(part, percent_encoded(part, also_allowed));
  }
  std::string show(const host_port& h, std::uint16_t default_port) const {
    return guard(h.host, url_host(h, default_port));
  }

 private:
  std::string guard(std::string_view part, std::string shown) const {
    if (find_secret_value(part) != part.npos) return std::string(hidden);
    for (const std::string& password : passwords_) {
      if (part.find(password) != part.npos || shown.find(password) != shown.npos) {
        return std::string(hidden);
      }
    }
    return shown;
  }

  std::vector<std::string> passwords_;
};

std::string shown_authority(const target& t, const part_printer& printer) {
  const scheme* const rule = find_scheme(t.scheme);
  std::string text;
  // A user who percent-encodes a whole login still has a password after the colon.
  const auto colon = t.user.find(':');
  const bool has_password = !t.password.empty() || colon != std::string::npos;
  if (!t.user.empty() && !has_password && rule != nullptr && !rule->passwordless_users) {
    text = "***@";  // SCHEME://PASSWORD@host
  } else if (!t.user.empty() || has_password) {
    text = printer.show(std::string_view(t.user).substr(0, colon));
    text += has_password ? ":***@" : "@";
  }
  std::string_view separator;
  for (const host_port& h : t.hosts) {
    text +=
        fmt::format("{}{}", separator, printer.show(h, rule == nullptr ? 0 : rule->default_port));
    separator = ",";
  }
  return text;
}

// Whether the server settings in "-c NAME=VALUE ..." have no free text but the names of schemas.
bool has_only_public_settings(std::string_view settings) {
  return std::ranges::all_of(words_in(settings, " "), [](std::string_view name) {
    const auto value = cut_at(name, '=');
    return value ? is_public_value(*value) || name.ends_with("search_path") : name == "-c";
  });
}

// Network targets have only known names. Of others, a value is shown only if it is plain text.
std::string shown_query(const target& t, const part_printer& printer) {
  const std::string_view plain_marks = t.scheme == "local" ? setting_marks : unreserved;
  std::string text;
  for (const auto& [name, value] : t.query) {
    const bool known = !t.hosts.empty() || all_of(value, plain_marks);
    const bool secret =
        names_a_secret(name) || !known || (name == "options" && !has_only_public_settings(value));
    // The file "secret.txt" may well contain the password "secret".
    const bool is_source = !t.hosts.empty() && name == "password-file";
    text += fmt::format("{}{}={}", text.empty() ? '?' : '&',
                        all_of(name, unreserved) ? printer.show(name) : std::string(hidden),
                        secret                             ? std::string(hidden)
                        : is_source && value != t.password ? percent_encoded(value)
                                                           : printer.show(value));
  }
  return text;
}

}  // namespace

std::string target::redacted() const {
  const config::scheme* const rule = find_scheme(scheme);
  if (rule != nullptr && rule->form == target_form::command) {
    return fmt::format("{}:{}", scheme, shown_command(path));
  }
  const part_printer printer(*this);
  std::string text = scheme + ":";
  if (!hosts.empty()) text += "//" + shown_authority(*this, printer);
  const bool adds_slash = !hosts.empty() && !path.empty() && path.front() != '/';
  // "local:redis@8.0", where no login can be.
  const std::string_view allowed = hosts.empty() ? "-._~/@" : "-._~/";
  return fmt::format("{}{}{}{}", text, adds_slash ? "/" : "", printer.show(path, allowed),
                     shown_query(*this, printer));
}

}  // namespace lockmark::config
