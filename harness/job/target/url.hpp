// The syntax of URLs: the only code that splits one into its parts, decodes them, or writes one.
// Knows no scheme. target_reader.hpp turns the parts into a target.
//
//   [SCHEME://][user[:password]@][host[:port],...][/path][?name=value&...]
//
// A problem continues the sentence "the target ...". It quotes nothing, because any part of a
// malformed URL could be part of a password.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/job/target/target.hpp"
#include "harness/job/values/problem.hpp"

namespace lockmark::config {

using url_query = std::vector<std::pair<std::string, std::string>>;

// All parts are decoded.
struct url {
  std::string scheme{};  // in lower case, with prefixes: "jdbc:mysql"; may be empty
  std::string user{};
  std::string password{};
  bool login_has_colon = false;
  std::vector<host_port> hosts{};  // a name may be empty; port 0: not given
  std::string path{};              // without the leading slash
  url_query query{};               // in the written order, with duplicates
};

enum class value_encoding : std::uint8_t { percent, form, none };  // form: '+' is also a space

// The default is the syntax of lockmark's own URLs.
struct url_syntax {
  // Also accepts what other clients do: spaces around hosts, a trailing ',' or ':', a name in
  // brackets, "&&", "&amp;", a parameter without a value (read as "true"), and an '@' in the value
  // of a login parameter.
  bool lenient = false;
  value_encoding query_values = value_encoding::percent;
};

// The lower-case text before "://"; empty if `text` does not start like a URL.
std::string url_scheme(std::string_view text);

std::expected<url, problem> split_url(std::string_view text, url_syntax syntax = {});

// The text after the '?'.
std::expected<url_query, problem> split_query(std::string_view text, url_syntax syntax = {});

// A name, an IPv6 address in brackets or a percent-encoded socket path, with an optional port.
// `number` is the host's position in its list, from 1, for the problem.
std::expected<host_port, problem> split_host(std::string_view text, std::size_t number,
                                             url_syntax syntax = {});

// Nothing unless the text is a number from 1 to 65535.
std::optional<std::uint16_t> read_port(std::string_view text);

// The inverse of split_url. Without secrets, they are written as "***".
std::string format_url(const url& parts, bool with_secrets);

}  // namespace lockmark::config
