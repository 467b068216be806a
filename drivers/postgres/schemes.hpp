// The forms of targets for PostgreSQL.
#pragma once

#include <array>

#include "harness/config/scheme.hpp"

namespace lockmark::postgres {

// The driver passes these to libpq unchanged, except for its own `environment`.
inline constexpr auto libpq_url_parameters = std::to_array<std::string_view>(
    {"channel_binding", "environment", "gssdelegation", "gssencmode", "gsslib", "hostaddr",
     "krbsrvname", "options", "passfile", "require_auth", "requirepeer", "ssl_max_protocol_version",
     "ssl_min_protocol_version", "sslcertmode", "sslcrl", "sslcrldir", "sslnegotiation",
     "sslpassword", "sslsni"});

constexpr config::scheme scheme_named(std::string_view name) {
  return {.name = name,
          .default_port = 5432,
          .many_hosts = true,
          .path = config::path_rule::optional_name,
          .usage = "postgres://[user:pass@]h1,h2[:port][/db]",
          .topology = "postgres",
          .topology_of_several = "postgres-replicated",
          .unix_sockets = true,
          .negotiates_tls = true,
          .passwordless_users = true,
          .client_parameters = libpq_url_parameters};
}

// Both spellings are those of libpq.
inline constexpr std::array schemes{scheme_named("postgres"), scheme_named("postgresql")};

}  // namespace lockmark::postgres
