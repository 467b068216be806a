// `lockmark capacity` from a user's view: its sentences, and one short study of a real Redis.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/support/test_servers.hpp"

namespace lockmark::cli {
namespace {

using namespace std::chrono_literals;
using testing::AnyOf;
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
      {{"contended", "--on", "memory:", "--slo", "p99<20ms"}, "load.loop is closed"},
      {{"outage", "--on", "memory:", "--slo", "p99<20ms"}, "load.loop is closed"},
      {{"hot_lock", "--on", "memory:", "--slo", "p99<20ms", "--probe", "1s"},
       "--probe: must be at least 4s, not 1s"},
      {{"hot_lock", "--on", "memory:", "--slo", "p99<20ms", "--want", "x"}, "--want: expected"},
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

// 2 ms of hold alone allow less than 500 a second. The p90 needs few attempts, and breaks at once
// when the lock is saturated. The limit is far above the stalls of a busy machine, among which a
// search finds no edge.
ended study_of_redis(const scratch& dir, const fs::path& out) {
  return run(dir.path(), {"capacity", "hot_lock",  "--on",      "local:redis",
                          "--slo",    "p90<900ms", "--probe",   "4s",
                          "--cell",   "4s",        "--clients", "1,8",
                          "--want",   "1000/s",    "--set",     "lock=redis/redisson",
                          "--set",    "hold=2ms",  "--set",     "warmup=200ms",
                          "--set",    "floor=0s",  "--out",     out.string()},
             550s);
}

// A machine on which a Redis stands still for five seconds ends a study with a sentence, as it
// should. Runs spoiled by such a machine are INVALID; the status is then 3.
TEST(capacity, finds_what_a_lock_on_redis_bears) {
  const scratch dir;
  fs::path out;
  ended e;
  for (int attempt = 1; attempt <= 3; ++attempt) {
    out = dir / fmt::format("found-{}", attempt);
    e = study_of_redis(dir, out);
    const bool stalled = e.status == 2 && e.err.find("did not reply in time") != e.err.npos;
    if (!stalled) break;
  }
  ASSERT_THAT(e.status, AnyOf(Eq(0), Eq(3))) << e.err;
  const auto found = read_json(out / "capacity.json");
  const double rate = found.at("highest_rate_per_s").at("value");
  EXPECT_GT(rate, 0) << e.out;
  EXPECT_THAT(rate, Lt(500));
  EXPECT_EQ(found.at("sweep").size(), 2U);
  EXPECT_THAT(found.at("plan").size(), Ge(7U));
  EXPECT_THAT(e.out, HasSubstr("## Plan"));
  EXPECT_EQ(e.out, read_text(out / "capacity.md"));
  // Every figure names its runs, and the runs exist.
  for (const auto& line : found.at("plan")) {
    for (const std::string name : line.at("runs")) {
      EXPECT_TRUE(fs::exists(out / name / "run.json")) << name;
    }
  }
}

}  // namespace
}  // namespace lockmark::cli
