#include "harness/job/target/url.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/redact.hpp"
#include "harness/base/strings.hpp"
#include "harness/base/url_text.hpp"
#include "harness/base/whole_number.hpp"

namespace lockmark::config {
namespace {

problem bad_percent(std::string_view part) {
  return {
      fmt::format("has a '%' in its {} that is not followed by two hexadecimal digits; write a "
                  "literal '%' as %25",
                  part)};
}

// An '@' after the hosts usually means that a '/' or '?' has cut a password in two.
problem late_at_sign() {
  return {
      "has an '@' after its hosts; write '/', '?' and '@' in a user, password, path or query as "
      "%2F, %3F and %40"};
}

bool has_late_at_sign(std::string_view path, std::string_view query, url_syntax syntax) {
  constexpr std::string_view login_parameters = "*user *username *password app*name";
  if (path.find('@') != path.npos) return true;
  return std::ranges::any_of(split(query, '&'), [&](std::string_view pair) {
    if (pair.find('@') == pair.npos) return false;
    const std::string name = lower_case(pair.substr(0, pair.find('=')));
    return !syntax.lenient || !all_of(name, "-_;") || !matches_any(login_parameters, name);
  });
}

std::optional<problem> split_login(std::string_view login, url& parts) {
  const auto password = cut_at(login, ':');
  if (find_secret_value(login) != login.npos) return late_at_sign();
  const auto plain_user = percent_decoded(login);
  const auto plain_password = percent_decoded(password.value_or(""));
  if (!plain_user || !plain_password) return bad_percent("user or password");
  parts.user = *plain_user;
  parts.password = *plain_password;
  parts.login_has_colon = password.has_value();
  return std::nullopt;
}

std::optional<problem> split_host_list(std::string_view text, url_syntax syntax, url& parts) {
  for (const std::string_view one : split(text, ',')) {
    const auto host = split_host(one, parts.hosts.size() + 1, syntax);
    if (!host) return host.error();
    parts.hosts.push_back(*host);
  }
  if (!syntax.lenient && text.ends_with(',')) parts.hosts.emplace_back();
  return std::nullopt;
}

std::string format_host(const host_port& h) {
  const bool is_ipv6 = !h.is_unix_socket() && h.host.find(':') != h.host.npos;
  const std::string host = is_ipv6 ? fmt::format("[{}]", h.host) : percent_encoded(h.host);
  return h.port == 0 ? host : fmt::format("{}:{}", host, h.port);
}

}  // namespace

std::string url_scheme(std::string_view text) {
  const auto end = text.find("://");
  if (end == text.npos || !all_of(text.substr(0, end), "+-._:")) return {};
  return lower_case(text.substr(0, end));
}

std::expected<url, problem> split_url(std::string_view text, url_syntax syntax) {
  url parts{.scheme = url_scheme(text)};
  if (!parts.scheme.empty()) text.remove_prefix(parts.scheme.size() + 3);
  const std::string_view query = cut_at(text, '?').value_or("");
  const std::string_view path = cut_at(text, '/').value_or("");
  if (has_late_at_sign(path, query, syntax)) return late_at_sign();
  if (const auto at = text.rfind('@'); at != text.npos) {
    if (auto wrong = split_login(text.substr(0, at), parts)) return *wrong;
    text.remove_prefix(at + 1);
  }
  if (auto wrong = split_host_list(text, syntax, parts)) return *wrong;
  const auto plain_path = percent_decoded(path);
  if (!plain_path) return bad_percent("path");
  parts.path = *plain_path;
  const auto parameters = split_query(query, syntax);
  if (!parameters) return parameters.error();
  parts.query = *parameters;
  return parts;
}

std::expected<url_query, problem> split_query(std::string_view text, url_syntax syntax) {
  url_query query;
  for (std::string_view name : split(text, '&')) {
    if (syntax.lenient && name.starts_with("amp;")) name.remove_prefix(4);  // copied from XML
    if (syntax.lenient && name.empty()) continue;
    const auto written = cut_at(name, '=');
    if (!syntax.lenient && (!written || name.empty())) {
      return problem{"has a malformed query; expected ?name=value&name=value"};
    }
    std::string value(written.value_or("true"));
    if (syntax.query_values == value_encoding::form) std::ranges::replace(value, '+', ' ');
    const auto plain_name = percent_decoded(name);
    const auto plain_value =
        syntax.query_values == value_encoding::none ? std::optional(value) : percent_decoded(value);
    if (!plain_name || !plain_value) return bad_percent("query");
    query.emplace_back(*plain_name, *plain_value);
  }
  return query;
}

std::expected<host_port, problem> split_host(std::string_view text, std::size_t number,
                                             url_syntax syntax) {
  if (syntax.lenient) text = trimmed(text);
  const bool bracketed = text.starts_with('[');
  const auto end = text.find(bracketed ? ']' : ':');
  if (bracketed && end == text.npos) {
    return problem{fmt::format("has no ']' after the address of host {}", number)};
  }
  const std::string_view name = bracketed ? text.substr(1, end - 1) : text.substr(0, end);
  const std::string_view rest = text.substr(bracketed ? end + 1 : name.size());
  const bool is_ipv6 = name.find(':') != name.npos;
  if (bracketed && !is_ipv6 && !syntax.lenient) {
    return problem{fmt::format("has no IPv6 address in the brackets of host {}", number)};
  }
  const bool is_socket = !bracketed && (name.starts_with("%2F") || name.starts_with("%2f"));
  if (!is_socket && !all_of(name, is_ipv6 ? ":.%" : "-._")) {
    return problem{fmt::format("has an invalid character in the name of host {}", number)};
  }
  const auto port = rest.starts_with(':') ? read_port(rest.substr(1)) : std::nullopt;
  if (!port && !rest.empty() && !(syntax.lenient && rest == ":")) {
    return problem{fmt::format("has an invalid port for host {}; use a number from 1 to 65535{}",
                               number, bracketed ? "" : " (put an IPv6 address in brackets)")};
  }
  const auto plain = is_socket ? percent_decoded(name) : std::optional(std::string(name));
  if (!plain) return bad_percent("socket path");
  return host_port{*plain, port.value_or(0)};
}

std::optional<std::uint16_t> read_port(std::string_view text) {
  const auto port = whole_number<std::uint16_t>(text);
  return port == 0 ? std::nullopt : port;
}

std::string format_url(const url& parts, bool with_secrets) {
  const auto secret = [with_secrets](const std::string& value) {
    return with_secrets ? percent_encoded(value) : std::string(hidden);
  };
  std::string text = parts.scheme + "://" + percent_encoded(parts.user);
  if (!parts.password.empty()) text.append(":").append(secret(parts.password));
  if (!parts.user.empty() || !parts.password.empty()) text += '@';
  text += joined(parts.hosts, format_host, ",");
  if (!parts.path.empty()) text.append("/").append(percent_encoded(parts.path, "-._~/"));
  char separator = '?';
  for (const auto& [name, value] : parts.query) {
    text += fmt::format("{}{}={}", separator, percent_encoded(name),
                        names_a_secret(name) ? secret(value) : percent_encoded(value, "-._~/:,>"));
    separator = '&';
  }
  return text;
}

}  // namespace lockmark::config
