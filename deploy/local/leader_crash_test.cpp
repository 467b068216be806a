// Leaders are crashed twice in a row, which works only if the first crash was fully repaired.
#include "deploy/local/leader_crash.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "deploy/local/roles.hpp"

namespace lockmark::local {
namespace {

void expect_new_leaders_twice(const char* topology) {
  ASSERT_TRUE(survives_leader_crash(topology));
  auto servers = cluster::start(topology);
  for (int round = 0; round < 2; ++round) {
    const std::vector<std::string> before = leaders(servers.info());
    crash_leader(servers);
    EXPECT_EQ(leaders(servers.info()).size(), before.size());
    EXPECT_THAT(followers(servers.info()), testing::IsSupersetOf(before));
  }
}

TEST(leader_crash, needs_a_cluster_that_elects) {
  for (const char* topology : {"redis", "redis-clusters", "redis-independent", "zookeeper", "etcd",
                               "etcd-tls", "mysql-replicated", "postgres-replicated"}) {
    EXPECT_FALSE(survives_leader_crash(topology)) << topology;
  }
}

TEST(leader_crash, under_sentinel) {
  expect_new_leaders_twice("redis-sentinel");
}

TEST(leader_crash, in_a_redis_cluster) {
  expect_new_leaders_twice("redis-cluster");
}

TEST(leader_crash, in_a_zookeeper_ensemble) {
  expect_new_leaders_twice("zookeeper-3");
}

TEST(leader_crash, in_an_etcd_cluster) {
  expect_new_leaders_twice("etcd-3");
}

}  // namespace
}  // namespace lockmark::local
