// Runs that are limited by one known resource name it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "deploy/local/cluster.hpp"
#include "tests/load/load_runs.hpp"
#include "tests/support/test_servers.hpp"

namespace lockmark::cli {
namespace {

TEST(bottleneck, is_the_hot_key_when_clients_queue_for_it) {
  const auto r = result_of_run({"contended", "--on", "memory:", "--duration", "1"});
  EXPECT_EQ(r["verdict"]["bottleneck"]["kind"], "hot_key");
}

TEST(bottleneck, is_the_clients_when_they_spend_their_time_holding) {
  const auto r =
      result_of_run({"uncontended", "--on", "memory:", "--hold", "20ms", "--duration", "1"});
  EXPECT_EQ(r["verdict"]["bottleneck"]["kind"], "clients");
}

TEST(bottleneck, is_a_small_pool_on_a_slow_network_and_its_wait_counts_as_latency) {
  const auto redis = local::cluster::start("redis");
  const auto r = result_of_run({"uncontended", "--on", redis.target(), "--duration", "1", "--set",
                                "connections=pool(1)", "--set", "rtt=10ms"});
  EXPECT_EQ(r["run"]["connections"], "pool(1)");
  EXPECT_EQ(r["verdict"]["bottleneck"]["kind"], "pool");
  const double pool_wait_ns = r["durations"]["pool_wait"]["mean_ns"];
  EXPECT_GT(pool_wait_ns, 20e6);
  EXPECT_GT(r["quantiles"]["response"]["mean_ns"].get<double>(), 30e6);
}

TEST(connection_mode, is_refused_with_the_reason_if_the_lock_cannot_use_it) {
  const scratch dir;
  const taken_port nobody(false);
  const ended e = run(dir.path(), {"run", "contended", "--on", url_of("mysql", nobody.number()),
                                   "--lock", "mysql/for_update", "--set", "connections=shared",
                                   "--quiet", "--out", dir / "runs"});
  EXPECT_EQ(e.status, 2);
  EXPECT_THAT(e.err, testing::AllOf(is_one_sentence(), testing::HasSubstr("connections:"),
                                    testing::HasSubstr("because")));
}

}  // namespace
}  // namespace lockmark::cli
