#include "harness/job/target/target_reader.hpp"

#include <fmt/core.h>
#include <sys/un.h>

#include <algorithm>
#include <optional>

#include "harness/base/lists.hpp"
#include "harness/base/url_text.hpp"
#include "harness/job/target/local_settings.hpp"
#include "harness/job/target/scheme.hpp"

namespace lockmark::config {
namespace {

// Schemes without TLS first, then those with it.
std::string known_schemes() {
  std::vector<std::string> plain, secure;
  for (const scheme& known : schemes()) (known.tls ? secure : plain).emplace_back(known.name);
  return joined(plain) + (secure.empty() ? "" : "; with TLS: " + joined(secure));
}

problem unknown_scheme() {
  return {
      fmt::format("has an unknown scheme; valid schemes are {}; your own client can use any server "
                  "as tcp://HOST:PORT",
                  known_schemes())};
}

std::optional<problem> take_hosts(const scheme& rule, std::vector<host_port> given, target& t) {
  constexpr std::size_t longest_socket_path = sizeof(sockaddr_un::sun_path) - 1;
  if (given.empty()) given.emplace_back();
  for (const host_port& h : given) {
    if (h.host.empty()) {
      return problem{
          fmt::format("has no name for host {}; expected {}", t.hosts.size() + 1, rule.usage)};
    }
    if (h.is_unix_socket() && !rule.unix_sockets) {
      return problem{fmt::format("names a Unix socket, but {}:// needs TCP hosts", rule.name)};
    }
    if (h.is_unix_socket() && h.host.size() > longest_socket_path) {
      return problem{fmt::format("has a socket path longer than {} bytes", longest_socket_path)};
    }
    if (h.port == 0 && rule.default_port == 0) {
      return problem{
          fmt::format("has no port for host {}; expected {}", t.hosts.size() + 1, rule.usage)};
    }
    t.hosts.push_back({h.host, h.port == 0 ? rule.default_port : h.port});
  }
  if (t.hosts.size() > 1 && !rule.many_hosts) {
    return problem{fmt::format("has several hosts; expected {}", rule.usage)};
  }
  return std::nullopt;
}

bool path_fits(path_rule rule, const std::string& path) {
  const bool has_slash = path.find('/') != std::string::npos;
  switch (rule) {
    case path_rule::any: return true;
    case path_rule::none: return path.empty();
    case path_rule::required_name:  // a database other than 0 may follow; dialects drop a /0
      if (!has_slash) return !path.empty();
      return path.front() != '/' && path.back() != '/' && !path.ends_with("/0") &&
             path_fits(path_rule::database_number, path.substr(path.find('/') + 1));
    case path_rule::optional_name: return !has_slash;
    case path_rule::chroot:
      return path.empty() ||
             (path.front() != '/' && path.back() != '/' && path.find("//") == std::string::npos);
    case path_rule::database_number: break;
  }
  return path.size() <= 5 && path.find_first_not_of("0123456789") == std::string::npos;
}

std::optional<problem> take_query(const url_query& query, target& t) {
  t.query.insert(query.begin(), query.end());
  if (t.query.size() < query.size()) return problem{"has a duplicate query parameter"};
  return std::nullopt;
}

std::expected<target, problem> parse_command(const scheme& rule, std::string_view command) {
  const auto first = command.find_first_not_of(' ');
  if (first == std::string_view::npos) {
    return problem{fmt::format("has no command; expected {}", rule.usage)};
  }
  target t;
  t.scheme = rule.name;
  t.path = command.substr(first);
  return t;
}

// Targets whose servers are not on the network.
std::expected<target, problem> parse_local(const scheme& rule, std::string_view rest) {
  const auto query = cut_at(rest, '?');
  const bool needs_name = rule.form == target_form::name;
  if (needs_name && (rest.empty() || !all_of(rest, "-_.@"))) {
    return problem{fmt::format(
        "has a missing or invalid topology name; expected {}, optionally followed by @VERSION",
        rule.usage)};
  }
  if (!needs_name && !rest.empty()) {
    return problem{fmt::format("has unexpected text after '{0}'; use '{0}' alone", rule.usage)};
  }
  const auto parameters = split_query(query.value_or(""));
  if (!parameters) return parameters.error();
  for (const auto& [name, value] : *parameters) {
    if (auto wrong = needs_name ? setting_problem(name, value) : std::nullopt) return *wrong;
  }
  target result;
  result.scheme = rule.name;
  result.path = rest;
  if (auto wrong = take_query(*parameters, result)) return *wrong;
  return result;
}

}  // namespace

std::expected<target, problem> read_target(const url& parts) {
  const scheme* const rule = find_scheme(parts.scheme);
  if (rule == nullptr || rule->form != target_form::network) return unknown_scheme();
  target result;
  result.scheme = rule->name;
  result.user = parts.user;
  result.password = parts.password;
  if (auto wrong = take_hosts(*rule, parts.hosts, result)) return *wrong;
  if (!path_fits(rule->path, parts.path)) {
    return problem{fmt::format("has an invalid path; expected {}", rule->usage)};
  }
  if (rule->path == path_rule::chroot && !parts.path.empty()) result.path += '/';
  result.path += parts.path;
  if (auto wrong = take_query(parts.query, result)) return *wrong;
  if (auto wrong = read_access(result)) return *wrong;
  return result;
}

std::expected<target, problem> parse_target(std::string_view text) {
  const auto colon = text.find(':');
  const std::string_view scheme = text.substr(0, colon);
  if (colon == std::string_view::npos || scheme.empty() || !all_of(scheme, "+-.")) {
    return problem{
        fmt::format("is not a valid URL: expected memory:, local:NAME or SCHEME://HOST with one of "
                    "the schemes {}",
                    known_schemes())};
  }
  const config::scheme* const rule = find_scheme(scheme);
  if (rule == nullptr) return unknown_scheme();
  std::string_view rest = text.substr(colon + 1);
  if (rule->form == target_form::command) return parse_command(*rule, rest);
  const bool unprintable = std::any_of(rest.begin(), rest.end(), [](char c) {
    return static_cast<unsigned char>(c) <= 0x20 || c == 0x7f || c == '#';
  });
  if (unprintable)
    return problem{"contains a space, a '#' or a control character; percent-encode it as %XX"};
  if (rule->form != target_form::network) return parse_local(*rule, rest);
  if (!rest.starts_with("//")) {
    return problem{
        fmt::format("is missing '//' after '{}:'; expected {}", rule->name, rule->usage)};
  }
  const auto parts = split_url(text);
  if (!parts) return parts.error();
  return read_target(*parts);
}

}  // namespace lockmark::config
