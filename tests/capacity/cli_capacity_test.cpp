// `lockmark capacity` from a user's view: its sentences, and one short study of a real Redis.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <csignal>
#include <fstream>

#include "tests/support/test_servers.hpp"

namespace lockmark::cli {
namespace {

using namespace std::chrono_literals;
using testing::Eq;
using testing::Ge;
using testing::HasSubstr;
using testing::Lt;
namespace fs = std::filesystem;

struct wrong {
  std::vector<std::string> arguments;
  const char* says;
};

// One clear sentence and exit status 2, before anything is measured.
TEST(capacity_usage, wrong_input_gets_one_sentence) {
  const scratch dir;
  const wrong all[] = {
      {{"hot_lock", "--on", "memory:"}, "--slo: an objective is required"},
      {{"hot_lock", "--slo", "p99<20ms"}, "--on: a target is required"},
      {{"hot_lock", "--on", "memory:", "--slo", "p99<20"}, "--slo: p99<20: expected a duration"},
      {{"hot_lock", "--on", "memory:", "--slo", "p99>20ms"}, "expected an objective"},
      {{"hot_lock", "--on", "memory:", "--slo", "p99<2s"}, "attempts time out after 1s"},
      {{"--on", "memory:", "--slo", "p99<20ms"}, "a job or --trace is required"},
      {{"hot_lock", "--on", "memory:", "--slo", "p99<20ms", "--budget", "5s"},
       "--budget: must be at least 20s"},
      {{"outage", "--on", "memory:", "--slo", "p99<20ms"}, "cannot inject faults"},
      {{"hot_lock", "--on", "memory:", "--slo", "p99<20ms", "--probe", "1s"},
       "--probe: must be at least 4s, not 1s"},
      {{"hot_lock", "--on", "memory:", "--slo", "p99<20ms", "--want", "x"}, "--want: expected"},
      {{"hot_lock", "--on", "memory:", "--slo", "p99<20ms", "--pause", "x"}, "--pause: expected"},
      {{"hot_lock", "--on", "memory:", "--require", "p99<20ms"}, "there is no rate to require"},
      {{"hot_lock", "--on", "memory:", "--require", "tps<5"}, "--require: expected yes"},
      {{"hot_lock", "--on", "memory:", "--slo", "p99<20ms", "--lock", "memory/lock,redis/lua"},
       "redis/lua runs on none of these targets"},
      {{"hot_lock", "--on", "memory:", "--slo", "p99<20ms", "--keys", "two"}, "--keys: expected"},
  };
  for (const wrong& w : all) {
    std::vector<std::string> words{"capacity"};
    words.insert(words.end(), w.arguments.begin(), w.arguments.end());
    const ended e = run(dir.path(), words);
    EXPECT_EQ(e.status, 2) << w.says;
    EXPECT_THAT(e.err, is_one_sentence());
    EXPECT_THAT(e.err, HasSubstr(w.says));
    EXPECT_EQ(e.out, "");
  }
}

// Errors that are known only after a measurement.
TEST(capacity_usage, what_cannot_be_held_or_shown_is_said_with_its_run) {
  const scratch dir;
  const auto study = [&](std::vector<std::string> more) {
    std::vector<std::string> words{"capacity", "hot_lock", "--on",      "memory:", "--cell",
                                   "4s",       "--set",    "warmup=0s", "--set",   "floor=0s"};
    words.insert(words.end(), more.begin(), more.end());
    words.insert(words.end(), {"--out", dir / "runs"});
    return run(dir.path(), words, 60s);
  };
  const ended never = study({"--slo", "p50<1ns"});
  EXPECT_EQ(never.status, 2);
  EXPECT_THAT(never.err, HasSubstr("no rate can meet this objective"));
  EXPECT_THAT(never.err, HasSubstr("measure the load generator"));
  const ended few = study({"--slo", "p99.99<500ms", "--probe", "4s", "--probe-at-most", "5s"});
  EXPECT_EQ(few.status, 2);
  EXPECT_THAT(few.err, HasSubstr("too few samples"));
}

// A hold of 20 ms allows less than 50 grants per second, and keeps that limit steady on a busy
// machine. The p90 needs few attempts, and its objective is far above such a machine's stalls.
ended study_of_redis(const scratch& dir, const fs::path& out, const std::string& budget) {
  return run(dir.path(), {"capacity",       "hot_lock",     "--on",   "local:redis", "--slo",
                          "p90<900ms",      "--probe",      "4s",     "--cell",      "4s",
                          "--clients",      "1,8",          "--want", "100/s",       "--lock",
                          "redis/redisson", "--budget",     budget,   "--set",       "hold=20ms",
                          "--set",          "warmup=200ms", "--set",  "floor=0s",    "--out",
                          out.string()},
             550s);
}

// A machine on which a Redis stands still for five seconds ends a study with a sentence, as it
// should. Runs spoiled by such a machine are INVALID; the status is then 3. If the machine's speed
// changes during the search, the budget can end before a rate is confirmed.
TEST(capacity, finds_what_a_lock_on_redis_bears) {
  const scratch dir;
  fs::path out;
  ended e;
  std::string budget = "90s";
  for (int attempt = 1; attempt <= 3; ++attempt) {
    out = dir / fmt::format("found-{}", attempt);
    e = study_of_redis(dir, out, budget);
    const bool stalled = e.status == 2 && e.err.find("did not reply in time") != e.err.npos;
    if (stalled) continue;
    if (e.status == 2 || !read_json(out / "capacity.json").at("highest_rate_per_s").is_null())
      break;
    budget = "5m";
  }
  ASSERT_TRUE(passed_or_noisy(e));
  const auto found = read_json(out / "capacity.json");
  ASSERT_TRUE(found.at("highest_rate_per_s").is_object()) << e.out << e.err;
  const double rate = found.at("highest_rate_per_s").at("value");
  EXPECT_GT(rate, 0) << e.out;
  EXPECT_THAT(rate, Lt(50));
  EXPECT_EQ(found.at("sweep").size(), 2U);
  EXPECT_THAT(found.at("plan").size(), Ge(7U));
  EXPECT_THAT(e.out, HasSubstr("## Plan"));
  EXPECT_EQ(e.out, read_text(out / "capacity.md"));
  EXPECT_THAT(read_text(out / "capacity.html"), HasSubstr("<svg"));
  // Every figure names its runs, and the runs exist.
  for (const auto& line : found.at("plan")) {
    for (const std::string name : line.at("runs")) {
      EXPECT_TRUE(fs::exists(out / name / "run.json")) << name;
    }
  }
}

TEST(capacity, keeps_its_steps_when_it_is_interrupted) {
  const scratch dir;
  program p(lockmark({"capacity", "hot_lock", "--on", "memory:", "--slo", "p90<500ms", "--cell",
                      "4s", "--out", dir / "out"}),
            dir.path());
  ASSERT_TRUE(p.says("ramp "));
  p.signal(SIGINT);
  EXPECT_EQ(p.wait(20s).status, 3);
  const auto found = read_json(dir / "out" / "capacity.json");
  EXPECT_TRUE(found.at("highest_rate_per_s").is_null());
  EXPECT_FALSE(found.at("probes").empty());
}

// The keys alone decide this answer, so it does not depend on the speed of the machine.
TEST(capacity, says_no_before_any_load_and_keeps_a_row_for_each_lock) {
  const scratch dir;
  program p(
      lockmark({"capacity", "many_keys", "--require", "tps>=20000/s", "--hold", "30ms", "--keys",
                "hotspot(1000000, 5, 10%)", "--slo", "p99<100ms", "--on", "memory:", "--on",
                "local:redis", "--lock", "redis/lua,redis/redisson", "--out", dir / "out"}),
      dir.path());
  ASSERT_TRUE(p.says("each of the 5 busiest keys needs 400/s"));
  p.signal(SIGINT);
  const ended e = p.wait(20s);
  EXPECT_EQ(e.status, 1) << e.err;
  EXPECT_THAT(e.out, testing::StartsWith("**NO for memory/lock on memory, redis/lua on redis, "
                                         "redis/redisson on redis."));
  EXPECT_EQ(read_json(dir / "out" / "capacity.json").at("studies").size(), 3U);
  EXPECT_THAT(run(dir.path(), {"report", dir / "out", "--format", "md"}).out,
              HasSubstr("| redis/redisson on redis | **NO** |"));
}

TEST(capacity, says_yes_for_one_target_although_another_is_unreachable) {
  const scratch dir;
  const ended e =
      run(dir.path(), {"capacity", "many_keys",   "--set",     "keys=unique", "--want",
                       "20/s",     "--slo",       "p50<900ms", "--on",        "redis://127.0.0.1:1",
                       "--on",     "local:redis", "--cell",    "4s",          "--pause",
                       "20s",      "--format",    "json",      "--out",       dir / "out"},
          300s);
  EXPECT_EQ(e.status, 2) << e.err;
  const auto studies = nlohmann::json::parse(e.out).at("studies");
  EXPECT_EQ(studies.at(0).at("answer").at("verdict"), "UNKNOWN");
  EXPECT_EQ(studies.at(1).at("answer").at("verdict"), "YES") << e.err;
  EXPECT_THAT(studies.at(1).at("plan").dump(), HasSubstr(R"("lease_s":21.0)"));
  EXPECT_THAT(studies.at(1).at("lock_checks").dump(), HasSubstr("mutual exclusion was not tested"));
  // Only the row that failed is tried again.
  const ended resumed = run(dir.path(), {"capacity", "--resume", dir / "out"}, 60s);
  EXPECT_EQ(resumed.status, 2) << resumed.err;
  EXPECT_EQ(nlohmann::json::parse(resumed.out).at("studies").at(1), studies.at(1));
}

// For 3 of 30 seconds, one key gets twice the requests that it can serve. Those are 60 % of all
// requests, and most of them wait for more than 200 ms.
TEST(capacity, does_not_overlook_a_burst_in_a_trace) {
  const scratch dir;
  {
    std::ofstream trace(dir / "trace.csv");
    trace << "time,key,hold_ms\n";
    for (int ms = 0; ms < 30'000; ms += ms < 27'000 ? 70 : 5) trace << (ms / 1000.0) << ",a,10\n";
  }
  const ended e =
      run(dir.path(),
          {"capacity", "--trace", dir / "trace.csv", "--on", "memory:", "--slo", "p90<200ms",
           "--cell", "4s", "--budget", "20s", "--format", "json", "--out", dir / "out"},
          300s);
  const auto found = nlohmann::json::parse(e.out);
  EXPECT_EQ(found.at("answer").at("verdict"), "NO") << e.err;
  EXPECT_EQ(found.at("answer").at("cause"), "key");
  // The burst fits at half the recorded speed, which is 16.5/s.
  if (!found.at("highest_rate_per_s").is_null() && found.at("notes").size() == 1) {
    EXPECT_THAT(found.at("highest_rate_per_s").at("value").get<double>(), Lt(18)) << e.err;
  }
}

// Half of the 20 requests per second hold one key for 10 ms, so it saturates at ten times that.
TEST(capacity, reports_the_headroom_of_a_trace) {
  const scratch dir;
  {
    std::ofstream trace(dir / "trace.csv");
    trace << "time,key,hold_ms\n";
    for (int i = 0; i < 400; ++i)
      trace << (i * 0.05) << ",order-" << (i % 2 == 0 ? 0 : i) << ",10\n";
  }
  const ended e =
      run(dir.path(),
          {"capacity", "--trace", dir / "trace.csv", "--on", "memory:", "--slo", "p90<200ms",
           "--cell", "4s", "--budget", "40s", "--format", "json", "--out", dir / "out"},
          300s);
  ASSERT_TRUE(passed_or_noisy(e));
  const auto trace = nlohmann::json::parse(e.out).at("trace");
  EXPECT_NEAR(trace.at("rate_per_s").get<double>(), 20, 0.1);
  EXPECT_THAT(trace.at("headroom").at("value").get<double>(), testing::AllOf(Ge(4), Lt(10.5)));
  EXPECT_EQ(trace.at("hottest_keys").at(0).at("name"), "#1");
}

}  // namespace
}  // namespace lockmark::cli
