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
  EXPECT_EQ(r["trace"]["hottest_keys"][0]["name"], "#1");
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

TEST(trace_replay, counts_a_burst_at_the_very_end) {
  const scratch dir;
  {
    std::ofstream trace(dir / "trace.csv");
    trace << "time,key,hold_ms\n";
    for (int n = 0; n < 6000; ++n) trace << (n < 10 ? 0 : 0.01) << ",order:" << n << ",0\n";
  }
  const auto r = result_of_run({"--trace", dir / "trace.csv", "--columns", "spread=none", "--on",
                                "memory:", "--clients", "64"});
  EXPECT_EQ(r["durations"]["hold"]["count"], 6000);
}

TEST(trace_replay, suggests_a_mapping_that_works_in_a_shell) {
  const scratch dir;
  std::ofstream(dir / "trace.csv") << "@timestamp,buyer's $order.id,took (ms)\n"
                                      "1772357400000,a,2\n1772357400050,b,2\n1772357400070,,2\n";
  const ended refused = run(dir.path(), {"run", "--trace", dir / "trace.csv", "--explain"});
  ASSERT_EQ(refused.status, 2);
  const std::string option = refused.err.substr(refused.err.rfind("--columns"));
  const std::string script =
      "\"$0\" run --trace \"$1\" --on memory: --out \"$2\" --format json " + option;
  const ended e =
      program({"/bin/sh", "-c", script, lockmark({}).front(), dir / "trace.csv", dir / "runs"},
              dir.path())
          .wait(run_limit);
  EXPECT_THAT(e.err, testing::HasSubstr("2 distinct keys"));
  const auto trace = nlohmann::json::parse(e.out).at("trace");
  EXPECT_EQ(trace["median_hold_ns"], 2'000'000);
  EXPECT_EQ(trace["skipped"][0]["first_line"], 4);

  // The saved job has the mapping, and --quiet still reports the lost row.
  const ended again = run(dir.path(), {"run", only_folder(dir / "runs") / "job.yaml", "--on",
                                       "memory:", "--quiet", "--out", dir / "again"});
  EXPECT_TRUE(passed_or_noisy(again));
  EXPECT_THAT(again.err, testing::AllOf(testing::HasSubstr("skipped 1 row: no key (line 4)"),
                                        testing::Not(testing::HasSubstr("distinct keys"))));
}

TEST(trace_replay, commands_without_load_describe_the_trace) {
  const scratch dir;
  std::ofstream(dir / "trace.csv") << "time,key,hold_ms\n0,a,30\n1,b,30\n";
  for (std::vector<std::string> words : std::vector<std::vector<std::string>>{
           {"run", "--explain"}, {"job", "explain", "replay"}, {"doctor", "memory:"}}) {
    words.insert(words.end(), {"--trace", dir / "trace.csv"});
    const ended e = run(dir.path(), words);
    EXPECT_EQ(e.status, 0) << e.err;
    EXPECT_THAT(e.err, testing::HasSubstr("hold_ms in ms; median 30 ms")) << words.front();
  }
}

}  // namespace
}  // namespace lockmark::cli
