// The description of etcd as a backend.
#pragma once

#include <array>

#include "drivers/backend.hpp"

namespace lockmark::connection_string {
dialect etcd_dialect();
}
namespace lockmark::framing {
std::unique_ptr<parser> make_etcd_parser();
}
namespace lockmark::local {
server_kind etcd_servers();
}

namespace lockmark::etcd {

std::vector<lock_kind> kinds();  // driver.cpp
std::unique_ptr<server_admin> make_admin(loop& l, const driver_setup& setup);

// One member or a cluster: the locks work the same on either.
inline constexpr std::string_view all_topologies = "etcd etcd-3 etcd-5";

inline constexpr auto url_parameters = std::to_array<std::string_view>({"quota-percent"});

inline constexpr std::array schemes{
    config::scheme{.name = "etcd",
                   .default_port = 2379,
                   .many_hosts = true,
                   .usage = "etcd://[user:pass@]h1,h2,h3",
                   .topology = "etcd",
                   .topology_of_several = "etcd-3",
                   .counts_hosts = true,
                   .unix_sockets = true,
                   .client_parameters = url_parameters},
};

inline constexpr backend backend_description{
    .name = "etcd",
    .schemes = schemes,
    .locks = kinds,
    .make_admin = make_admin,
    .dialect = connection_string::etcd_dialect,
    .make_parser = framing::make_etcd_parser,
    .local_servers = local::etcd_servers,
    .programs = "etcd",
    .shares_connection = true,
    .default_locks = "etcd/mutex etcd/rw",
    .table_locks = "etcd/mutex",
    .table_variants = "etcd/mutex:watch_from=next",
    .libraries = "etcd's Go client",
    .fault_topologies = "etcd",
    .client_topologies = all_topologies,
    .client_features = feature::session_bound | feature::session_timeout,
    .key_separator = '/'};

}  // namespace lockmark::etcd
