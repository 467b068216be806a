#include "drivers/connection_string.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "drivers/backends.hpp"
#include "drivers/connection_dialect.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/redact.hpp"
#include "harness/base/url_text.hpp"
#include "harness/job/target/proxied.hpp"
#include "harness/job/target/scheme.hpp"
#include "harness/job/target/target_reader.hpp"

namespace lockmark::connection_string {
namespace {

constexpr std::size_t longest_string = 16384;
// Schemes that name a transport instead of a backend.
constexpr std::string_view transports = "tcp tls ssl unix";

std::vector<dialect> dialects() {
  std::vector<dialect> all;
  for (const auto make : backends::each<&backend::dialect>) all.push_back(make());
  return all;
}

std::string_view unquoted(std::string_view text) {
  text = trimmed(text);
  return matches_any("'*' \"*\" `*`", text) ? trimmed(text.substr(1, text.size() - 2)) : text;
}

// Removes what is often copied along: quotes, DATABASE_URL=, or the command that takes the string.
std::string_view unwrapped(std::string_view text) {
  text = unquoted(text);
  for (const std::string_view command : {"export ", "psql ", "redis-cli -u "}) {
    if (text.starts_with(command)) text.remove_prefix(command.size());
  }
  std::string_view name = text;
  const auto value = cut_at(name, '=');
  name = trimmed(name);
  const bool is_variable =
      all_of(name, "._-") && matches_any("*url *uri *dsn *endpoints", lower_case(name));
  return unquoted(value && is_variable ? *value : text);
}

translation interpreted(const dialect& backend, const parts& given) {
  const draft d = backend.interpret(given);
  const config::url url = d.to_url();
  translation result{config::format_url(url, true), value_or_throw(config::read_target(url))};
  if (given.scheme.empty() || matches_any(transports, given.scheme) ||
      given.scheme.starts_with("http")) {
    result.notes.push_back("reading the target as " + result.target.redacted());
  }
  result.notes.insert(result.notes.end(), d.notes.begin(), d.notes.end());
  if (!d.ignored.empty()) {
    result.notes.push_back("ignoring client parameters in the target: " + joined(d.ignored));
  }
  return result;
}

// The backend for which `test` holds, if there is exactly one.
template <class Test>
std::optional<dialect> only_backend(const Test& test) {
  const auto all = dialects();
  if (std::ranges::count_if(all, test) != 1) return std::nullopt;
  return *std::ranges::find_if(all, test);
}

std::vector<host_port> servers_in(const parts& given) {
  draft addresses("", given);
  for (const parameter& p : given.parameters) {
    if (p.is("host server datasource port")) addresses.read(p, "");
  }
  return addresses.servers();
}

std::optional<dialect> backend_by_address(const parts& given) {
  const auto servers = servers_in(given);
  return only_backend([&](const dialect& d) {
    return std::ranges::any_of(servers, [&](const host_port& h) {
      return matches_any(d.ports, std::to_string(h.port)) ||
             (h.is_unix_socket() && matches_any(d.socket_paths, lower_case(h.host)));
    });
  });
}

std::optional<dialect> guess_backend(const parts& given) {
  if (const auto by_address = backend_by_address(given)) return by_address;
  if (!given.is_url) return only_backend([&](const dialect& d) { return given.has(d.keys); });
  // These forms are the usual ones of only one backend's clients.
  if (given.scheme == "unix") return redis_dialect();
  const auto servers = servers_in(given);
  const bool plain = given.scheme.empty() && !given.login_has_colon && given.parameters.empty();
  if (plain && given.path.find_first_not_of("0123456789") != given.path.npos && !servers.empty() &&
      servers[0].port != 0) {
    return zookeeper_dialect();
  }
  return std::nullopt;
}

translation without_backend_name(const parts& given) {
  if (const auto backend = guess_backend(given)) return interpreted(*backend, given);
  std::vector<std::string> urls;
  std::string reason;
  for (const dialect& backend : dialects()) {
    if (!given.is_url && backend.keys.empty()) continue;
    try {
      const draft d = backend.interpret(given);
      value_or_throw(config::read_target(d.to_url()));
      urls.push_back(d.suggestion());
    } catch (const usage_error& e) {
      reason = e.what();
    }
  }
  if (urls.empty()) throw usage_error("{}", reason);
  throw usage_error("does not identify the type of server; use {}", joined(urls, {}, " or "));
}

// False for text that may be a mistyped scheme or a password, which no suggestion should repeat.
bool looks_like_address(std::string_view text) {
  if (const auto at = text.rfind('@'); at != text.npos) {
    if (text.find(':') > at || text.find('/') < at) return false;
    text.remove_prefix(at + 1);
  }
  const std::string_view hosts = text.substr(0, text.find_first_of("/?"));
  return all_of(hosts, "-._:,[]% ") && matches_any("*:[0-9]* *.*.* localhost", hosts);
}

translation from_foreign_syntax(std::string_view text) {
  for (const dialect& backend : dialects()) {
    if (backend.split_own_syntax == nullptr) continue;
    if (const auto given = backend.split_own_syntax(text)) return interpreted(backend, *given);
  }
  const std::string scheme = url_scheme(text);
  for (const dialect& backend : dialects()) {
    if (matches_any(backend.schemes, scheme)) return interpreted(backend, read_urls(text));
  }
  if (pair_separator(text) == ';')
    return without_backend_name({.parameters = split_pairs(text, ';')});
  const bool short_socket = scheme.empty() && text.starts_with("unix:/");
  if (scheme == "unix" || short_socket || text.starts_with('/')) {
    parts given = read_urls(text.substr(short_socket ? 5 : 0));
    if (!given.hosts.empty()) throw usage_error("has a relative socket path; use unix:///PATH");
    given.hosts = {{"/" + given.path, 0}};
    given.path.clear();
    return without_backend_name(given);
  }
  if (scheme.empty() ? looks_like_address(text) : matches_any(transports, scheme)) {
    return without_backend_name(read_urls(text));
  }
  return {std::string(text), value_or_throw(config::parse_target(text))};
}

// The target if the text needs no translation. Throws if it is invalid and no dialect can read it.
std::optional<config::target> as_target_url(std::string_view text) {
  const config::scheme* const rule = config::find_scheme(text.substr(0, text.find(':')));
  if (rule == nullptr) return std::nullopt;
  const auto target = config::parse_target(text);
  if (rule->form != config::target_form::network) return value_or_throw(target);
  if (!target) return std::nullopt;
  const auto hides_password = [](const std::string& part) {
    return find_secret_value(part) != part.npos;
  };
  if (hides_password(target->path) || hides_password(target->user)) return std::nullopt;
  // The NAME of NAME@host may be a password.
  if (!rule->passwordless_users && !target->user.empty() && target->password.empty()) {
    return std::nullopt;
  }
  return *target;
}

// The parameters may name files whose paths contain spaces.
translation any_server(std::string url) {
  for (auto at = url.find(' ', url.find('?')); at != url.npos; at = url.find(' ', at)) {
    url.replace(at, 1, "%20");
  }
  return {url, value_or_throw(config::parse_target(url))};
}

}  // namespace

std::optional<translation> translate_by_port(std::string_view text) {
  text = unwrapped(text);
  if (url_scheme(text) != "tcp" || text.size() > longest_string) return std::nullopt;
  try {
    const parts given = read_urls(text);
    if (const auto backend = backend_by_address(given)) return interpreted(*backend, given);
  } catch (const usage_error&) {
    return std::nullopt;  // translate() reports what is wrong
  }
  return std::nullopt;
}

std::string library_url(const config::target& server) {
  config::url url{.scheme = server.scheme,
                  .user = server.user,
                  .password = server.password,
                  .hosts = server.hosts,
                  .path = server.path.substr(server.path.starts_with('/') ? 1 : 0)};
  for (const auto& [name, value] : server.query) {
    const bool is_secret = matches_any("*password-env *password-file *-password", name);
    if (!is_secret && name != "nat" && name != config::proxy_parameter)
      url.query.emplace_back(name, value);
  }
  if (!server.sentinel_password.empty())
    url.query.emplace_back("sentinel-password", server.sentinel_password);
  if (!server.tls.key_password.empty())
    url.query.emplace_back("key-password", server.tls.key_password);
  const auto make_dialect = backends::of<&backend::dialect>(server.scheme);
  const auto adapt = make_dialect == nullptr ? nullptr : make_dialect().adapt_url;
  if (adapt != nullptr) adapt(server, url);
  return config::format_url(url, true);
}

std::expected<translation, config::problem> translate(std::string_view text) {
  try {
    text = unwrapped(text);
    const auto colon = std::min(text.find(':'), text.size());
    const std::string url = lower_case(text.substr(0, colon)).append(text.substr(colon));
    if (url.starts_with("tcp://")) return any_server(url);
    if (const auto target = as_target_url(url)) {
      // The settings of local servers are part of their name, so they need one spelling and order.
      return translation{target->scheme == "local" ? target->redacted() : url, *target};
    }
    if (text.size() > longest_string) throw usage_error("is longer than {} bytes", longest_string);
    if (text.find('\0') != text.npos) throw usage_error("contains a NUL byte");
    return from_foreign_syntax(text);
  } catch (const usage_error& e) {
    return config::problem{e.what()};
  }
}

}  // namespace lockmark::connection_string
