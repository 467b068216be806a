// Large key spaces on real servers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <ostream>
#include <string>
#include <vector>

#include "deploy/local/cluster.hpp"
#include "tests/load/load_runs.hpp"
#include "tests/support/test_servers.hpp"

namespace lockmark::cli {
namespace {

const per_backend<std::vector<std::string>> many_keys_locks{
    {"redis",
     {"redis/lua", "redis/redisson", "redis/redisson_fair", "redis/redisson_fenced",
      "redis/redisson_read"}},
    {"zookeeper", {"zookeeper/sequential", "zookeeper/ephemeral", "zookeeper/semaphore"}},
    {"etcd", {"etcd/mutex"}},
    {"mysql", {"mysql/get_lock"}},
    {"postgres", {"postgres/advisory"}}};

class many_keys : public testing::TestWithParam<std::string> {};

TEST_P(many_keys, are_granted_and_leave_nothing_behind) {
  const scratch dir;
  const auto servers = local::cluster::start(GetParam());
  const config::target target = *config::parse_target(servers.target());
  const std::string before = state_of(target, dir.path());
  for (const std::string& lock : many_keys_locks.at(GetParam())) {
    for (const char* keys : {"uniform(100000000)", "unique"}) {
      SCOPED_TRACE(lock + " " + keys);
      const auto r = result_of_run({"many_keys", "--on", servers.target(), "--lock", lock, "--keys",
                                    keys, "--rate", "100", "--clients", "8", "--duration", "1"});
      EXPECT_GT(r["durations"]["hold"]["count"].get<int>(), 0);
      EXPECT_EQ(state_of(target, dir.path()), before);
    }
  }
}

INSTANTIATE_TEST_SUITE_P(backends, many_keys, testing::ValuesIn(backend_names()),
                         backend_case_name);

TEST(many_rows, are_loaded_in_batches_and_removed) {
  for (const std::string topology : {"mysql", "postgres"}) {
    const scratch dir;
    const auto servers = local::cluster::start(topology);
    const config::target target = *config::parse_target(servers.target());
    const std::string before = state_of(target, dir.path());
    const auto r =
        result_of_run({"many_keys", "--on", servers.target(), "--lock", topology + "/for_update",
                       "--keys", "uniform(50000)", "--rate", "100", "--clients", "8", "--duration",
                       "1", "--set", "connections=pool(1)", "--wait", "20s"});
    EXPECT_EQ(r["verdict"]["errors"]["total"], 0) << topology;
    EXPECT_EQ(state_of(target, dir.path()), before);
  }
}

TEST(many_keys_with_a_broken_lock, report_its_violations) {
  const scratch dir;
  const ended e =
      run(dir.path(), {"run", "contended", "--on", "memory:", "--lock", "faulty/lock", "--keys",
                       "zipf(100000000, 1.2)", "--set", "options.two_holders=5", "--duration", "1",
                       "--quiet", "--out", dir / "runs"});
  EXPECT_EQ(e.status, 1) << e.err;
  EXPECT_THAT(e.out, testing::HasSubstr("NOT HELD"));
}

}  // namespace
}  // namespace lockmark::cli
