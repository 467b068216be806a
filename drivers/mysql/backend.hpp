// The description of MySQL and MariaDB as a backend.
#pragma once

#include <array>

#include "drivers/backend.hpp"

namespace lockmark::connection_string {
dialect mysql_dialect();
}
namespace lockmark::framing {
std::unique_ptr<parser> make_mysql_parser();
}
namespace lockmark::local {
server_kind mysql_servers();
}

namespace lockmark::mysql {

std::vector<lock_kind> kinds();                                    // table_driver.cpp
std::unique_ptr<driver> make_resource(const driver_setup& setup);  // stock.cpp
std::vector<lock_kind> lockless_strategies();
std::unique_ptr<server_admin> make_admin(loop& l, const driver_setup& setup);

inline constexpr std::array schemes{
    config::scheme{.name = "mysql",
                   .default_port = 3306,
                   .many_hosts = true,
                   .path = config::path_rule::optional_name,
                   .usage = "mysql://[user:pass@]host[:port][/db]",
                   .topology = "mysql",
                   .topology_of_several = "mysql-replicated",
                   .unix_sockets = true,
                   .negotiates_tls = true,
                   .passwordless_users = true},
    config::scheme{.name = "mysql+galera",
                   .default_port = 3306,
                   .many_hosts = true,
                   .path = config::path_rule::optional_name,
                   .usage = "mysql+galera://h1,h2,h3[/db]",
                   .topology = "mysql-galera",
                   .unix_sockets = true,
                   .negotiates_tls = true,
                   .passwordless_users = true},
};

inline constexpr backend backend_description{
    .name = "mysql",
    .schemes = schemes,
    .locks = kinds,
    .make_admin = make_admin,
    .dialect = connection_string::mysql_dialect,
    .make_parser = framing::make_mysql_parser,
    .local_servers = local::mysql_servers,
    .programs = "mysqld mariadbd proxysql",
    .unlogged_locks = "mysql/for_update mysql/get_lock",
    .default_locks = "mysql/for_update mysql/get_lock",
    .table_locks = "mysql/for_update mysql/optimistic_version",
    .table_variants =
        "mysql/for_update:wait=nowait mysql/for_update:wait=skip_locked "
        "mysql/for_update:indexed=false mysql/unique_key:key=secondary "
        "mysql/optimistic_version:first=insert mysql/optimistic_update_time:precision=0",
    .libraries = "ShedLock",
    .fault_topologies = "mysql",
    .make_resource = make_resource,
    .lockless_strategies = lockless_strategies,
    .stock_locks = "mysql/for_update mysql/optimistic_version mysql/atomic_update mysql/no_lock",
    .stand_in_locks = "mysql/get_lock",
    .client_topologies = "mysql mysql-replicated mysql-galera"};

}  // namespace lockmark::mysql
