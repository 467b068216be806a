#include "drivers/postgres/connection/servers.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "harness/api/driver.hpp"
#include "harness/base/async/client_key.hpp"
#include "harness/job/target/proxied.hpp"

namespace lockmark::postgres {
namespace {

[[noreturn]] void refuse_target(std::string_view what) {
  throw usage_error("target: {}; expected postgres://user:password@host:port/database", what);
}

// Spaces separate the words of `options`, unless a backslash precedes them.
std::vector<std::string> option_words(std::string_view text) {
  std::vector<std::string> words(1);
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == ' ') {
      words.emplace_back();
    } else {
      if (text[i] == '\\' && i + 1 < text.size()) ++i;
      words.back() += text[i];
    }
  }
  return words;
}

}  // namespace

std::string endpoint::shown() const {
  return fmt::format("postgres://{}/{}", to_string(host_port{host, port}), database);
}

std::optional<std::string> endpoint::startup_setting(std::string_view name) const {
  std::optional<std::string> value;
  const auto options = parameters.find("options");
  if (options == parameters.end()) return value;
  for (std::string& word : option_words(options->second)) {
    if (word.starts_with("-c") || word.starts_with("--")) word.erase(0, 2);
    const auto equals = std::ranges::find(word, '=');
    std::replace(word.begin(), equals, '-', '_');
    if (equals != word.end() && std::string_view{word.begin(), equals} == name) {
      value.emplace(equals + 1, word.end());
    }
  }
  return value;
}

std::vector<endpoint> read_servers(std::string_view url) {
  const auto parsed = config::parse_target(url);
  if (!parsed) refuse_target(parsed.error().sentence);
  const config::target& t = *parsed;
  if (t.scheme != "postgres" && t.scheme != "postgresql") refuse_target("not a postgres:// URL");
  if (t.query.contains("writers"))
    refuse_target("the writers parameter applies only to mysql+galera");
  if (!t.nat.empty()) {
    refuse_target("the nat parameter does not apply to PostgreSQL");
  }
  login_parameters login = resolve_parameters(t);
  if (const auto key = login.find("sslkey"); key != login.end() && login["sslmode"] != "disable") {
    check_key_passphrase(key->second, login["sslpassword"]);
  }
  const bool has_user = !login["user"].empty();
  const std::string user = has_user ? login["user"] : "postgres";
  std::vector<endpoint> all;
  for (const host_port& h : t.hosts) {
    all.push_back({.host = h.host,
                   .port = h.port,
                   .user = user,
                   .password = login["password"],
                   .database = login["dbname"].empty() ? user : login["dbname"],
                   .sslmode = login["sslmode"],
                   .tls = t.tls,
                   .parameters = login,
                   .has_user = has_user,
                   .password_from = t.password_from});
    all.back().tls.server_name = config::certificate_name(t, h);
  }
  return all;
}

}  // namespace lockmark::postgres
