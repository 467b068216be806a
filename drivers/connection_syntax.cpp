#include "drivers/connection_syntax.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <cctype>
#include <charconv>

#include "harness/base/errors.hpp"
#include "harness/base/redact.hpp"
#include "harness/base/url_text.hpp"

namespace lockmark::connection_string {
namespace {

constexpr std::string_view whitespace = " \t\r\n";

void skip(std::string_view& text, std::string_view characters) {
  text.remove_prefix(std::min(text.find_first_not_of(characters), text.size()));
}

std::string decoded(std::string_view text) {
  auto plain = percent_decoded(text);
  if (!plain) throw usage_error("has an invalid %XX sequence; write a literal '%' as %25");
  return std::move(*plain);
}

[[noreturn]] void refuse_late_at_sign() {
  throw usage_error(
      "has an '@' after its hosts; write '/', '?' and '@' in a user, password, path or query as "
      "%2F, %3F and %40");
}

config::host_port split_host(std::string_view text) {
  if (text.starts_with('/')) return {std::string(text), 0};
  in6_addr address{};
  if (inet_pton(AF_INET6, std::string(text).c_str(), &address) == 1) return {std::string(text), 0};
  const auto colon = text.ends_with(']') ? text.npos : text.rfind(':');
  const std::string_view host = text.substr(0, colon);
  const std::uint16_t port = port_number(colon == text.npos ? "" : text.substr(colon + 1));
  if (is_one_of(host, "%2[Ff]*")) return {decoded(host), port};
  if (host.starts_with('[') && host.ends_with(']')) {
    const std::string_view inner = host.substr(1, host.size() - 2);
    if (all_of(inner, ":.%")) return {std::string(inner), port};
  }
  if (!all_of(host, "-._")) throw usage_error("has an invalid character in a host name");
  return {std::string(host), port};
}

parts split_one_url(std::string_view text) {
  parts url{.scheme = url_scheme(text), .is_url = true};
  if (!url.scheme.empty()) text.remove_prefix(url.scheme.size() + 3);
  const std::string_view query = cut_at(text, '?').value_or("");
  const std::string_view path = cut_at(text, '/').value_or("");
  // A late '@' usually means that a '/' or '?' has cut a password in two.
  if (path.find('@') != path.npos) refuse_late_at_sign();
  for (std::string_view pair : split(query, '&')) {
    if (pair.find('@') == pair.npos) continue;
    const std::string name = lower_case(pair.substr(0, pair.find('=')));
    if (!all_of(name, "-_;") || !is_one_of(name, "*user *username *password app*name"))
      refuse_late_at_sign();
  }
  if (const auto at = text.rfind('@'); at != text.npos) {
    std::string_view login = text.substr(0, at);
    const auto password = cut_at(login, ':');
    if (find_secret_value(login) != login.npos) refuse_late_at_sign();
    url.user = decoded(login);
    url.password = decoded(password.value_or(""));
    url.login_has_colon = password.has_value();
    text.remove_prefix(at + 1);
  }
  for (const std::string_view host : split(text, ',')) {
    if (std::ranges::count(host, ':') > 1 && host.find('[') == host.npos) {
      throw usage_error("has a host with several colons; put an IPv6 address in brackets");
    }
  }
  url.hosts = split_hosts(text);
  url.path = decoded(path);
  url.parameters = split_query(query, url.scheme);
  return url;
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
    const bool separates = separator == ' ' ? whitespace.find(c) != text.npos : c == separator;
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

std::string lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return lower;
}

std::string_view trimmed(std::string_view text) {
  skip(text, whitespace);
  return text.substr(0, text.find_last_not_of(whitespace) + 1);
}

std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> pieces;
  while (!text.empty()) {
    const std::string_view rest = cut_at(text, separator).value_or("");
    pieces.push_back(text);
    text = rest;
  }
  return pieces;
}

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

std::string url_scheme(std::string_view text) {
  const auto end = text.find("://");
  if (end == text.npos || !all_of(text.substr(0, end), "+-._:")) return {};
  return lower_case(text.substr(0, end));
}

parts split_url(std::string_view text) {
  auto end = end_of_first_url(text);
  parts all = split_one_url(trimmed(text.substr(0, end)));
  while (end != text.npos) {
    text = trimmed(text.substr(end + 1));
    end = end_of_first_url(text);
    const parts next = split_one_url(trimmed(text.substr(0, end)));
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

std::vector<parameter> split_query(std::string_view query, std::string_view scheme) {
  std::vector<parameter> all;
  bool follows_password = false;
  for (std::string_view name : split(query, '&')) {
    if (name.starts_with("amp;")) name.remove_prefix(4);  // copied from an XML file
    if (name.empty()) continue;
    std::string value(cut_at(name, '=').value_or("true"));
    // JDBC drivers and SQLAlchemy decode values as form data; MariaDB's driver decodes nothing.
    if (!scheme.starts_with("jdbc:mariadb")) {
      if (is_one_of(scheme, "jdbc:* postgresql+*")) std::ranges::replace(value, '+', ' ');
      value = decoded(value);
    }
    all.emplace_back(decoded(name), value).follows_password = follows_password;
    follows_password = names_a_secret(all.back().name);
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
  const std::string gaps = std::string(whitespace) + separator;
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
    skip(text, whitespace);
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

std::vector<config::host_port> split_hosts(std::string_view text) {
  std::vector<config::host_port> hosts;
  for (const std::string_view one : split(text, ',')) hosts.push_back(split_host(trimmed(one)));
  return hosts;
}

std::uint16_t port_number(std::string_view text) {
  std::uint16_t port = 0;
  if (text.empty()) return port;
  const auto [stop, status] = std::from_chars(text.begin(), text.end(), port);
  if (status != std::errc{} || stop != text.end() || port == 0) {
    throw usage_error("has a port that is not a number from 1 to 65535");
  }
  return port;
}

}  // namespace lockmark::connection_string
