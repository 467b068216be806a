// The description of ZooKeeper as a backend.
#pragma once

#include <array>

#include "drivers/backend.hpp"

namespace lockmark::connection_string {
dialect zookeeper_dialect();
}
namespace lockmark::framing {
std::unique_ptr<parser> make_zookeeper_parser();
}
namespace lockmark::local {
server_kind zookeeper_servers();
}

namespace lockmark::zookeeper {

std::vector<lock_kind> kinds();  // driver.cpp
std::unique_ptr<server_admin> make_admin(loop& l, const driver_setup& setup);

// One server or an ensemble: the locks work the same on either.
inline constexpr std::string_view all_topologies = "zookeeper zookeeper-3 zookeeper-5";

inline constexpr std::array<std::string_view, 3> sasl_parameters{"sasl", "sasl-service",
                                                                 "sasl-host"};

inline constexpr std::array schemes{
    config::scheme{.name = "zookeeper",
                   .default_port = 2181,
                   .many_hosts = true,
                   .path = config::path_rule::chroot,
                   .usage = "zookeeper://h1,h2,h3[/chroot]",
                   .topology = "zookeeper",
                   .topology_of_several = "zookeeper-3",
                   .counts_hosts = true,
                   .client_parameters = sasl_parameters},
};

inline constexpr backend backend_description{
    .name = "zookeeper",
    .schemes = schemes,
    .locks = kinds,
    .make_admin = make_admin,
    .dialect = connection_string::zookeeper_dialect,
    .make_parser = framing::make_zookeeper_parser,
    .local_servers = local::zookeeper_servers,
    .programs = "java",
    .program_argument = "org.apache.zookeeper.server",
    .shares_connection = true,
    .starts_cold = true,
    .default_locks = "zookeeper/sequential zookeeper/write",
    .table_locks = "zookeeper/sequential",
    .table_variants =
        "zookeeper/sequential:watch=exists zookeeper/write:hold=downgraded "
        "zookeeper/write:hold=downgraded_5.4",
    .libraries = "Curator",
    .fault_topologies = "zookeeper",
    .stand_in_locks = "zookeeper/sequential",
    .client_topologies = all_topologies,
    .client_features = feature::session_bound | feature::session_timeout,
    .client_expiry = feature::session_timeout,
    .keys_are_paths = true};

}  // namespace lockmark::zookeeper
