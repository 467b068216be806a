// The description of PostgreSQL as a backend.
#pragma once

#include <array>

#include "drivers/backend.hpp"

namespace lockmark::connection_string {
dialect postgres_dialect();
}
namespace lockmark::framing {
std::unique_ptr<parser> make_postgres_parser();
}
namespace lockmark::local {
server_kind postgres_servers();
}

namespace lockmark::postgres {

std::vector<lock_kind> kinds();                                    // lock_driver.cpp
std::unique_ptr<driver> make_resource(const driver_setup& setup);  // stock.cpp
std::vector<lock_kind> lockless_strategies();
std::unique_ptr<server_admin> make_admin(loop& l, const driver_setup& setup);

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
          .implicit_secrets =
              "PGPASSWORD PGPASSFILE PGSERVICE PGSSLKEY ~/.pgpass ~/.postgresql/postgresql.key",
          .client_parameters = libpq_url_parameters};
}

// Both spellings are those of libpq.
inline constexpr std::array schemes{scheme_named("postgres"), scheme_named("postgresql")};

inline constexpr backend backend_description{
    .name = "postgres",
    .schemes = schemes,
    .locks = kinds,
    .make_admin = make_admin,
    .dialect = connection_string::postgres_dialect,
    .make_parser = framing::make_postgres_parser,
    .local_servers = local::postgres_servers,
    .programs = "postgres postmaster pgbouncer",
    .unlogged_locks = "postgres/advisory*",
    .default_locks = "postgres/advisory",
    .table_locks = "postgres/advisory",
    .table_variants =
        "postgres/advisory:wait=nowait postgres/for_update:wait=nowait "
        "postgres/for_update:wait=skip_locked",
    .fault_topologies = "postgres",
    .make_resource = make_resource,
    .lockless_strategies = lockless_strategies,
    .stock_locks =
        "postgres/for_update postgres/optimistic_version postgres/atomic_update postgres/no_lock",
    .stand_in_locks = "postgres/advisory",
    .client_topologies = "postgres postgres-replicated postgres-pgbouncer"};

}  // namespace lockmark::postgres
