// Runs whose load follows stages or a trace.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <string>

#include "deploy/local/cluster.hpp"
#include "tests/load/load_runs.hpp"
#include "tests/support/test_servers.hpp"

namespace lockmark::cli {
namespace {

TEST(load_stages, each_stage_offers_its_own_rate) {
  const auto r = result_of_run({"uncontended", "--on", "memory:", "--rate", "100", "--stage",
                                "1s:300", "--stage", "0s:1000", "--stage", "1s:1000"});
  ASSERT_EQ(r["stages"].size(), 2U);
  EXPECT_NEAR(r["stages"][0]["attempts"].get<double>(), 200, 5);
  EXPECT_EQ(r["stages"][1]["from_per_s"], 1000);
  EXPECT_GT(r["stages"][1]["attempts"].get<double>(), 500);
}

TEST(trace_replay, sends_every_row_and_leaves_the_real_keys_alone) {
  const scratch dir;
  const auto redis = local::cluster::start("redis");
  const std::string port = std::to_string(redis.servers().front().port);
  output_of({"redis-cli", "-p", port, "SET", "order:1", "in production"}, dir.path());
  {
    std::ofstream trace(dir / "trace.csv");
    trace << "Timestamp;Key;Hold (ms)\n";
    for (int n = 0; n < 100; ++n)
      trace << 1'772'357'400 + n << ";order:" << (n < 60 ? 1 : n) << ";2\n";
  }
  const auto r =
      result_of_run({"--trace", dir / "trace.csv", "--speed", "100", "--on", redis.target()});
  EXPECT_EQ(r["trace"]["rows"], 100);
  EXPECT_EQ(r["trace"]["hottest_keys"][0]["name"], "order:1");
  EXPECT_EQ(r["durations"]["hold"]["count"], 100);
  EXPECT_GE(r["durations"]["hold"]["p50_ns"].get<double>(), 2e6);
  EXPECT_EQ(output_of({"redis-cli", "-p", port, "KEYS", "*"}, dir.path()), "order:1\n");
  EXPECT_EQ(output_of({"redis-cli", "-p", port, "GET", "order:1"}, dir.path()), "in production\n");
}

TEST(trace_replay, reports_a_bad_row_before_any_load) {
  const scratch dir;
  std::ofstream(dir / "trace.csv") << "time,key\n0,a\nsoon,b\n";
  for (const char* command : {"run", "table", "capacity"}) {
    std::vector<std::string> words{command,   "--trace", dir / "trace.csv", "--on",
                                   "memory:", "--out",   dir / "runs"};
    if (words.front() == "capacity") words.insert(words.end(), {"--slo", "p99<5ms"});
    words.insert(words.end(), {"--lock", "memory/lock"});
    const ended e = run(dir.path(), words);
    EXPECT_EQ(e.status, 2) << command;
    EXPECT_THAT(e.err, testing::AllOf(is_one_sentence(), testing::HasSubstr("trace.csv:3: time")));
  }
}

}  // namespace
}  // namespace lockmark::cli
