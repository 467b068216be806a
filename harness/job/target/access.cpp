#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdlib>

#include "harness/base/process/password_command.hpp"
#include "harness/job/target/proxied.hpp"
#include "harness/job/target/scheme.hpp"
#include "harness/job/target/target.hpp"
#include "harness/job/target/url.hpp"

namespace lockmark::config {
namespace {

using outcome = std::optional<problem>;

constexpr std::string_view known_names =
    "password-env, password-file, sentinel-user, sentinel-password-env, sentinel-password-file, "
    "tls, sslmode, ca, cert, key, key-password-env, key-password-file, verify, server-name, nat, "
    "writers";

// False for text that may be the password itself, given in place of the variable's name.
bool is_variable(std::string_view name) {
  return std::ranges::all_of(
      name, [](char c) { return (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_'; });
}

outcome from_variable(const std::string& name, std::string& secret) {
  const char* const value = std::getenv(name.c_str());
  if (value == nullptr || *value == '\0') {
    return problem{
        fmt::format("takes its password from the environment variable {}, which is not set",
                    is_variable(name) ? name : "(name hidden because it may be a password)")};
  }
  secret = value;
  return std::nullopt;
}

outcome take_password(password_result read, std::string& secret) {
  if (!read.error.empty()) return problem{"takes its password from " + read.error};
  secret = std::move(read.value);
  return std::nullopt;
}

outcome from_file(const std::string& path, std::string& secret, password_source& source) {
  source.file = path;
  return take_password(read_password_file(path), secret);
}

// Combines the scheme with tls, sslmode and verify. None of them may cancel what another requests.
outcome read_tls_mode(const scheme& rule, target& t) {
  const auto value_of = [&t](const char* name) {
    const auto found = t.query.find(name);
    return found == t.query.end() ? std::string() : found->second;
  };
  const std::string tls = value_of("tls"), mode = value_of("sslmode"), verify = value_of("verify");
  const auto conflict = [](const std::string& one, const std::string& other) {
    return problem{
        fmt::format("has contradictory TLS settings, {} and {}; remove one of them", one, other)};
  };
  const bool mode_verifies = mode.starts_with("verify");
  const bool mode_requires = mode_verifies || mode == "require";
  const bool mode_allows_plain = !mode.empty() && !mode_requires;
  if (rule.tls && tls == "no") return conflict(t.scheme + "://", "tls=no");
  if (rule.tls && mode_allows_plain) return conflict(t.scheme + "://", "sslmode=" + mode);
  if ((tls == "yes" && mode_allows_plain) || (tls == "no" && (mode_requires || mode == "prefer"))) {
    return conflict("tls=" + tls, "sslmode=" + mode);
  }
  if ((verify == "no" && mode_verifies) || (verify == "yes" && mode == "prefer")) {
    return conflict("verify=" + verify, "sslmode=" + mode);
  }
  if (mode == "prefer" && !rule.negotiates_tls) {
    return problem{
        "has sslmode=prefer, but these servers do not negotiate TLS; use tls=yes or tls=no"};
  }
  t.tls.on = rule.tls || tls == "yes" || mode_requires;
  t.tls.preferred = mode == "prefer";
  t.tls.explicit_mode = rule.tls || !tls.empty() || !mode.empty();
  t.tls.verify = verify.empty() ? mode != "require" && mode != "prefer" : verify == "yes";
  t.tls.verify_name = mode != "verify-ca";
  return std::nullopt;
}

outcome check_sslmode(std::string_view value) {
  constexpr std::array<std::string_view, 5> known{"disable", "prefer", "require", "verify-ca",
                                                  "verify-full"};
  if (std::ranges::find(known, value) != known.end()) return std::nullopt;
  return problem{"has an unknown sslmode; use disable, prefer, require, verify-ca or verify-full"};
}

std::optional<host_port> read_address(std::string_view text) {
  const auto colon = text.rfind(':');
  if (colon == std::string_view::npos || colon == 0) return std::nullopt;
  const auto port = read_port(text.substr(colon + 1));
  if (!port) return std::nullopt;
  std::string_view host = text.substr(0, colon);
  if (host.size() > 2 && host.front() == '[' && host.back() == ']') {
    host = host.substr(1, host.size() - 2);
  }
  return host_port{std::string{host}, *port};
}

outcome read_nat(std::string_view text, std::map<host_port, host_port>& to) {
  while (!text.empty()) {
    const std::string_view pair = text.substr(0, text.find(','));
    text.remove_prefix(std::min(text.size(), pair.size() + 1));
    const auto arrow = pair.find('>');
    const auto from = read_address(pair.substr(0, arrow));
    const auto onto =
        arrow == std::string_view::npos ? std::nullopt : read_address(pair.substr(arrow + 1));
    if (!from || !onto) {
      return problem{
          fmt::format("has a nat entry {} that is not HOST:PORT>HOST:PORT", in_quotes(pair))};
    }
    to[*from] = *onto;
  }
  return std::nullopt;
}

outcome read_one(const std::string& name, const std::string& value, target& t) {
  if (name == "password-env") return from_variable(value, t.password);
  if (name == "password-file") return from_file(value, t.password, t.password_from);
  if (name == "sentinel-password-env") return from_variable(value, t.sentinel_password);
  if (name == "sentinel-password-file") {
    return from_file(value, t.sentinel_password, t.sentinel_password_from);
  }
  if (name == "key-password-env") return from_variable(value, t.tls.key_password);
  if (name == "key-password-file") {
    return take_password(read_password_file(value), t.tls.key_password);
  }
  if (name == "password-command") {
    return problem{
        "has the parameter password-command, but a URL must not run commands; use the option "
        "--password-command or the variable LOCKMARK_PASSWORD_COMMAND"};
  }
  if (name == "tls" || name == "verify") {
    if (value == "yes" || value == "no") return std::nullopt;
    return problem{fmt::format("has an invalid value for the parameter {}; use yes or no", name)};
  }
  if (name == "sslmode") return check_sslmode(value);
  if (name == "nat") return read_nat(value, t.nat);
  if (name == proxy_parameter) {
    std::map<host_port, host_port> checked;
    return read_nat(value, checked);
  }
  if (name == "writers") {
    if (value == "one" || value == "all") return std::nullopt;
    return problem{"has an invalid value for the parameter writers; use one or all"};
  }
  const std::array<std::pair<std::string_view, std::string*>, 7> texts{{
      {"key-password", &t.tls.key_password},
      {"sentinel-user", &t.sentinel_user},
      {"sentinel-password", &t.sentinel_password},
      {"ca", &t.tls.ca},
      {"cert", &t.tls.cert},
      {"key", &t.tls.key},
      {"server-name", &t.tls.server_name},
  }};
  for (const auto& [known, to] : texts) {
    if (known != name) continue;
    *to = value;
    return std::nullopt;
  }
  return problem{
      fmt::format("has an unknown query parameter; valid parameters are {}", known_names)};
}

}  // namespace

std::map<host_port, host_port> proxied_servers(const target& t) {
  std::map<host_port, host_port> servers;
  const auto given = t.query.find(proxy_parameter);
  if (given != t.query.end()) read_nat(given->second, servers);
  return servers;
}

host_port server_behind(const target& t, const host_port& address) {
  const auto servers = proxied_servers(t);
  const auto found = servers.find(address);
  return found == servers.end() ? address : found->second;
}

std::string certificate_name(const target& t, const host_port& address) {
  return t.tls.server_name.empty() ? server_behind(t, address).host : t.tls.server_name;
}

std::optional<problem> read_access(target& t) {
  const scheme& rule = *find_scheme(t.scheme);
  for (const auto& [name, value] : t.query) {
    if (std::ranges::count(rule.client_parameters, name) > 0) {
      t.client_parameters[name] = value;
    } else if (auto wrong = read_one(name, value, t)) {
      return wrong;
    }
  }
  if (auto wrong = read_tls_mode(rule, t)) return wrong;
  if (t.tls.cert.empty() != t.tls.key.empty()) {
    return problem{"sets only one of the parameters cert and key; a client certificate needs both"};
  }
  if (!t.tls.on && !t.tls.preferred &&
      (!t.tls.ca.empty() || !t.tls.cert.empty() || !t.tls.verify)) {
    return problem{
        "has TLS parameters but does not enable TLS; add tls=yes or use a rediss scheme"};
  }
  if (!t.tls.key_password.empty() && t.tls.key.empty()) {
    return problem{"has the passphrase of a key, but no key; add the parameters cert and key"};
  }
  t.password_from.command = !t.user.empty() && t.password.empty() && has_password_command();
  if (t.password_from.command) return take_password(latest_command_password(), t.password);
  return std::nullopt;
}

}  // namespace lockmark::config
