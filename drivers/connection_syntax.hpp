// The parts of a connection string, not yet interpreted. harness/job/target/url.hpp splits URLs,
// and this file adds lists of URLs and name=value lists. Malformed text throws usage_error, whose
// message continues "the target ..." and quotes no value.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "harness/base/errors.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/strings.hpp"
#include "harness/job/target/url.hpp"

namespace lockmark::connection_string {

using config::url_scheme;

// The value, or a usage_error with the problem.
template <class T>
T value_or_throw(const std::expected<T, config::problem>& result) {
  if (!result) throw usage_error(result.error().sentence);
  return *result;
}

struct parameter {
  parameter(std::string_view written_name, std::string_view decoded_value);

  std::string name;
  std::string key;  // the name in lower case without separators: "SSL Mode" becomes "sslmode"
  std::string value;
  // The previous parameter is an unquoted password, so this one may be the rest of it.
  bool follows_password = false;

  bool is(std::string_view keys) const { return matches_any(keys, key); }
  bool value_is(std::string_view values) const { return matches_any(values, lower_case(value)); }
  // Throws unless the value is a boolean.
  bool enabled() const;
};

struct parts {
  std::string scheme{};  // in lower case, with prefixes: "jdbc:mysql"; may be empty
  std::string user{};
  std::string password{};
  bool login_has_colon = false;
  std::vector<host_port> hosts{};  // port 0: not given
  std::string path{};              // without the leading slash
  std::vector<parameter> parameters{};
  bool is_url = false;

  bool has(std::string_view keys) const;
};

// A URL, or a comma-separated list of URLs that differ only in their hosts.
parts read_urls(std::string_view text);

// ';' for a list like ADO.NET's, ' ' for one like libpq's, 0 if `text` does not start with name=.
char pair_separator(std::string_view text);
// Values may be quoted. With ' ' a backslash escapes; with ';' a doubled quote does.
std::vector<parameter> split_pairs(std::string_view text, char separator);

// Comma-separated host[:port], IPv6 addresses and absolute paths of sockets.
std::vector<host_port> split_hosts(std::string_view text);
std::uint16_t port_number(std::string_view text);

}  // namespace lockmark::connection_string
