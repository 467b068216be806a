#include "drivers/connection_syntax.hpp"

#include <arpa/inet.h>

#include <algorithm>

#include "harness/base/redact.hpp"
#include "harness/base/url_text.hpp"

namespace lockmark::connection_string {
namespace {

void skip(std::string_view& text, std::string_view characters) {
  text.remove_prefix(std::min(text.find_first_not_of(characters), text.size()));
}

// JDBC drivers and SQLAlchemy decode values as form data; MariaDB's driver decodes nothing.
config::value_encoding encoding_for(std::string_view scheme) {
  if (scheme.starts_with("jdbc:mariadb")) return config::value_encoding::none;
  return matches_any("jdbc:* postgresql+*", scheme) ? config::value_encoding::form
                                                    : config::value_encoding::percent;
}

parts read_one_url(std::string_view text) {
  const config::url url = value_or_throw(
      config::split_url(text, {.lenient = true, .query_values = encoding_for(url_scheme(text))}));
  parts given{.scheme = url.scheme,
              .user = url.user,
              .password = url.password,
              .login_has_colon = url.login_has_colon,
              .hosts = url.hosts,
              .path = url.path,
              .is_url = true};
  bool follows_password = false;
  for (const auto& [name, value] : url.query) {
    given.parameters.emplace_back(name, value).follows_password = follows_password;
    follows_password = names_a_secret(name);
  }
  return given;
}

// The position of the comma that ends the first URL of a list.
std::size_t end_of_first_url(std::string_view text) {
  for (auto at = text.find(','); at < text.find('?'); at = text.find(',', at + 1)) {
    if (!url_scheme(trimmed(text.substr(at + 1))).empty()) return at;
  }
  return text.npos;
}

// Consumes a value and the character that ends it, which is `quote` unless that is 0.
std::string take_value(std::string_view& text, char separator, char quote) {
  std::string value;
  while (!text.empty()) {
    const char c = text.front();
    text.remove_prefix(1);
    const bool separates = separator == ' ' ? white_space.find(c) != text.npos : c == separator;
    if (separator == ' ' ? c == '\\' && !text.empty() : c == quote && text.starts_with(quote)) {
      value += text.front();
      text.remove_prefix(1);
    } else if (quote != 0 ? c == quote : separates) {
      return value;
    } else {
      value += c;
    }
  }
  if (quote != 0) throw usage_error("has a quoted value without a closing quote");
  return value;
}

char closing_quote(std::string_view value, char separator) {
  if (value.starts_with('\'') && separator != ',') return '\'';
  return value.starts_with('"') && separator == ';' ? '"' : '\0';
}

}  // namespace

parameter::parameter(std::string_view written_name, std::string_view decoded_value)
    : name(written_name), key(lower_case(written_name)), value(decoded_value) {
  std::erase_if(key, [](char c) { return c == ' ' || c == '-' || c == '_' || c == '.'; });
  // Messages quote names, so text that cannot be a name matches nothing.
  if (name.size() > 64 || !all_of(key, "")) key.clear();
}

bool parameter::enabled() const {
  if (value_is("true yes on 1")) return true;
  if (value_is("false no off 0")) return false;
  throw usage_error("has an invalid value for {}; use true or false", name);
}

bool parts::has(std::string_view keys) const {
  return std::ranges::any_of(parameters, [keys](const parameter& p) { return p.is(keys); });
}

parts read_urls(std::string_view text) {
  auto end = end_of_first_url(text);
  parts all = read_one_url(trimmed(text.substr(0, end)));
  while (end != text.npos) {
    text = trimmed(text.substr(end + 1));
    end = end_of_first_url(text);
    const parts next = read_one_url(trimmed(text.substr(0, end)));
    const bool has_login = next.login_has_colon || !next.user.empty();
    if (next.scheme != all.scheme || next.path != all.path ||
        (has_login && (next.user != all.user || next.password != all.password))) {
      throw usage_error(
          "lists URLs with different schemes, logins or paths; only their hosts may differ, and "
          "either all or none must use TLS");
    }
    all.hosts.insert(all.hosts.end(), next.hosts.begin(), next.hosts.end());
    all.parameters = next.parameters;
  }
  return all;
}

char pair_separator(std::string_view text) {
  std::string_view name = text;
  const auto rest = cut_at(name, '=');
  name = trimmed(name);
  if (!rest || name.empty() || !all_of(name, " _-")) return 0;
  if (name.find(' ') != name.npos) return ';';
  std::string_view after = trimmed(*rest);
  if (name != lower_case(name) && after.find(';') != after.npos) return ';';
  const auto end = after.starts_with('\'') ? after.find('\'', 1) : after.find_first_of("; \t\r\n");
  after.remove_prefix(std::min(end, after.size()));
  skip(after, "' \t\r\n");
  return after.starts_with(';') || (after.empty() && name != lower_case(name)) ? ';' : ' ';
}

std::vector<parameter> split_pairs(std::string_view text, char separator) {
  std::vector<parameter> all;
  const std::string gaps = std::string(white_space) + separator;
  bool follows_password = false;
  for (skip(text, gaps); !text.empty(); skip(text, gaps)) {
    std::string_view name = text;
    const auto rest = cut_at(name, '=');
    name = trimmed(name);
    if (!rest || name.find(separator) != name.npos) {
      throw usage_error("has no '=' in parameter {}; a value that contains '{}' needs {}",
                        all.size() + 1, separator,
                        separator == ',' ? "the URL form" : "single quotes");
    }
    text = *rest;
    skip(text, white_space);
    const char quote = closing_quote(text, separator);
    if (quote != 0) text.remove_prefix(1);
    const std::string value = take_value(text, separator, quote);
    const bool verbatim = quote != 0 || separator == ' ';
    all.emplace_back(name, verbatim ? std::string_view(value) : trimmed(value)).follows_password =
        follows_password;
    const bool delimited = quote != 0 && text.find_first_of(gaps) == 0;
    follows_password = !delimited && names_a_secret(name);
  }
  return all;
}

std::vector<host_port> split_hosts(std::string_view text) {
  std::vector<host_port> hosts;
  for (const std::string_view piece : split(text, ',')) {
    const std::string one(trimmed(piece));
    in6_addr address{};
    if (one.starts_with('/') || inet_pton(AF_INET6, one.c_str(), &address) == 1) {
      hosts.push_back({one, 0});
    } else {
      hosts.push_back(value_or_throw(config::split_host(one, hosts.size() + 1, {.lenient = true})));
    }
  }
  return hosts;
}

std::uint16_t port_number(std::string_view text) {
  const auto port = config::read_port(text);
  if (!port && !text.empty()) throw usage_error("has a port that is not a number from 1 to 65535");
  return port.value_or(0);
}

}  // namespace lockmark::connection_string
