#include "deploy/local/server_settings.hpp"

#include <gmock/gmock.h>

#include "deploy/local/effective_settings.hpp"
#include "deploy/local/versions.hpp"
#include "harness/base/lists.hpp"

namespace lockmark::local {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::Pair;
using testing::ThrowsMessage;

// The names of the servers whose command line ends with `text`, or whose first file does.
std::vector<std::string> servers_with(const std::string& topology, std::string_view text) {
  port_source ports(std::nullopt);
  site where{"/nonexistent", ports};
  where.program =
      where.needed_file = [](std::string_view name, std::string_view) { return std::string(name); };
  std::vector<std::string> names;
  for (const server_spec& server : find_topology(topology).make(where).servers) {
    const bool is_in_file = !server.files.empty() && server.files[0].text.ends_with(text);
    if (is_in_file || joined(server.argv, {}, " ").ends_with(text)) names.push_back(server.name);
  }
  return names;
}

TEST(server_settings, follow_the_defaults_on_every_data_node) {
  EXPECT_THAT(servers_with("redis-sentinel?save=60%201", "--save 60 1"),
              testing::ElementsAre("redis-1", "redis-2", "redis-3"));
  EXPECT_THAT(servers_with("postgres-pgbouncer?fsync=off", "--fsync=off"),
              testing::ElementsAre("postgres"));
  EXPECT_EQ(servers_with("mysql-galera?sync_binlog=0", "--sync_binlog=0").size(), 3u);
  EXPECT_EQ(servers_with("mysql?log_bin=OFF", "--skip-log-bin").size(), 1u);
  EXPECT_EQ(servers_with("etcd-5?pre-vote=true", "--pre-vote=true").size(), 5u);
  EXPECT_EQ(servers_with("zookeeper-3?tickTime=200", "\ntickTime=200\n").size(), 3u);
}

TEST(server_settings, that_cannot_work_are_refused_before_the_start) {
  const std::pair<const char*, const char*> cases[] = {
      {"redis?PORT=1", "control the servers"},
      {"valkey-cluster@9.1?loadmodule=x", "control the servers"},
      {"mysql?bind=x", "control the servers"},
      {"mysql?loose-port=1", "control the servers"},
      {"postgres?listen-addresses=x", "control the servers"},
      {"etcd?data-dir=x", "control the servers"},
      {"zookeeper?clientPort=1", "control the servers"},
      {"mysql?sync-binlog=0&sync_binlog=1", "given twice"},
      {"postgres?no.extension=1", "would ignore it"},
      {"zookeeper?ticktime=1", "choose from tickTime"},
      {"zookeeper?forceSync=false", "use yes or no"},
      {"zookeeper?snapCount=1k", "whole number"},
      {"zookeeper?syncLimit=2", "a single server"}};
  for (const auto& one : cases) {
    EXPECT_THAT([&] { check_settings(one.first); },
                ThrowsMessage<start_error>(HasSubstr(one.second)))
        << one.first;
  }
}

TEST(server_settings, decide_the_durability_that_a_server_does_not_report) {
  for (const char* name : {"zookeeper-3?forceSync=no", "etcd?unsafe-no-fsync=true"}) {
    EXPECT_THAT(settings_of_run(name, {}, "", {}).facts,
                Contains(Pair("server.durability", "as the kernel writes")));
  }
  EXPECT_THAT(settings_of_run("etcd?unsafe-no-fsync=false", {}, "", {}).facts, testing::SizeIs(1));
}

TEST(server_settings, do_not_change_the_kind_of_a_topology) {
  EXPECT_EQ(kind_of("valkey-cluster@9.1?maxmemory-policy=allkeys-lru"), "redis-cluster");
  EXPECT_EQ(kind_of("etcd?pre-vote=true"), "etcd");
}

}  // namespace
}  // namespace lockmark::local
