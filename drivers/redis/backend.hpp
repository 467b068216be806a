// The description of Redis as a backend.
#pragma once

#include <array>

#include "drivers/backend.hpp"

namespace lockmark::connection_string {
dialect redis_dialect();
}
namespace lockmark::framing {
std::unique_ptr<parser> make_redis_parser();
}
namespace lockmark::local {
server_kind redis_servers();
}

namespace lockmark::redis {

std::vector<lock_kind> kinds();  // lock_driver.cpp
std::unique_ptr<server_admin> make_admin(loop& l, const driver_setup& setup);

constexpr config::scheme single_server(std::string_view name, std::string_view usage) {
  return {.name = name,
          .default_port = 6379,
          .path = config::path_rule::database_number,
          .usage = usage,
          .tls = name.starts_with("rediss"),
          .topology = "redis",
          .unix_sockets = true};
}

constexpr config::scheme sentinels(std::string_view name, std::string_view usage) {
  return {.name = name,
          .default_port = 26379,
          .many_hosts = true,
          .path = config::path_rule::required_name,
          .usage = usage,
          .tls = name.starts_with("rediss"),
          .topology = "redis-sentinel"};
}

constexpr config::scheme many_servers(std::string_view name, std::string_view usage,
                                      std::string_view topology) {
  return {.name = name,
          .default_port = 6379,
          .many_hosts = true,
          .path = config::path_rule::database_number,
          .usage = usage,
          .tls = name.starts_with("rediss"),
          .topology = topology,
          .unix_sockets = name.ends_with("+independent")};
}

inline constexpr std::array schemes{
    single_server("redis", "redis://[user:pass@]host[:port][/db]"),
    sentinels("redis+sentinel", "redis+sentinel://h1,h2,h3/NAME[/db]"),
    many_servers("redis+cluster", "redis+cluster://h1,h2[/db]", "redis-cluster"),
    many_servers("redis+clusters", "redis+clusters://h1,h2[/db]", "redis-clusters"),
    many_servers("redis+independent", "redis+independent://h1,h2,h3[/db]", "redis-independent"),
    single_server("rediss", "rediss://[user:pass@]host[:port][/db]"),
    sentinels("rediss+sentinel", "rediss+sentinel://h1,h2,h3/NAME[/db]"),
    many_servers("rediss+cluster", "rediss+cluster://h1,h2[/db]", "redis-cluster"),
    many_servers("rediss+clusters", "rediss+clusters://h1,h2[/db]", "redis-clusters"),
    many_servers("rediss+independent", "rediss+independent://h1,h2,h3[/db]", "redis-independent"),
};

inline constexpr backend backend_description{
    .name = "redis",
    .schemes = schemes,
    .locks = kinds,
    .make_admin = make_admin,
    .dialect = connection_string::redis_dialect,
    .make_parser = framing::make_redis_parser,
    .local_servers = local::redis_servers,
    .programs = "redis-server redis-sentinel valkey-server",
    .keeps_data = false,
    .default_locks = "redis/lua redis/redisson redis/redlock redis/sharded redis/redisson_write",
    .table_locks = "redis/setnx redis/set_nx_px redis/lua redis/redisson redis/redlock",
    .table_variants =
        "redis/set_nx_px:release=del redis/set_nx_px:release=compare_then_del "
        "redis/setnx:grant=exists redis/lua:watchdog=true redis/lua:script=loaded",
    .libraries = "Redisson,Redlock",
    .fault_topologies = "redis redis-independent",
    .stock_locks = "redis/lua redis/redisson redis/redisson_fenced:fenced redis/lua:early_release",
    .stand_in_locks = "redis/lua redis/redlock redis/sharded",
    .client_topologies = "redis redis-sentinel redis-cluster redis-independent",
    .client_features = feature::lease,
    .client_expiry = feature::lease,
    .key_separator = ':'};

}  // namespace lockmark::redis
