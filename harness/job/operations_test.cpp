#include "harness/job/operations.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/job/values/load_limits.hpp"

namespace lockmark::config {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

job mixed_job(const std::vector<std::string>& set = {}) {
  return parse_job(
      "load: {clients: 3}\nkeys: uniform(10)\nhold: 1ms\nstop: {duration: 1s}\noperations:\n"
      "  pay: {weight: 3}\n  batch: {weight: 1, hold: 1s, wait: 5s, keys_per_attempt: 4}\n",
      "job.yaml", set);
}

std::string error_of_mix(const std::vector<std::string>& set) {
  try {
    mixed_job(set);
  } catch (const config_error& e) {
    return e.what();
  }
  return "no error";
}

TEST(operations, inherit_from_the_job_and_survive_printing) {
  const job j = mixed_job();
  const std::vector<operation> all = operations_of(j);
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(all[0].name, "batch");
  EXPECT_EQ(all[0].hold.first, 1s);
  EXPECT_EQ(all[1].hold.first, 1ms);
  EXPECT_EQ(all[1].share, 0.75);
  EXPECT_EQ(j.shortest_wait(), 1s);
  EXPECT_EQ(j.longest_wait(), 5s);
  EXPECT_EQ(mean_keys_per_attempt(j), 1.75);
  EXPECT_EQ(parse_job(print_job(j), "again.yaml"), j);
}

TEST(operations, share_keys_only_within_a_key_set) {
  EXPECT_EQ(mixed_job().key_count(), 10U);
  EXPECT_EQ(mixed_job({"operations.pay.keys=uniform(50)"}).key_count(), 50U);
  EXPECT_EQ(mixed_job({"operations.pay.key_set=other"}).key_count(), 20U);
  const job own = mixed_job({"operations.pay.keys=own"});
  EXPECT_EQ(operations_of(own)[1].first_key, 10U);
  EXPECT_EQ(own.key_count(), 13U);
  EXPECT_FALSE(own.has_private_keys());
  EXPECT_EQ(mixed_job({"operations.pay.keys=unique"}).key_count(), max_keys);
}

TEST(operations, that_cannot_run_are_refused_with_their_place) {
  const std::vector<std::pair<std::vector<std::string>, std::string>> cases{
      {{"operations.pya.hold=1ms"},
       "--set operations.pya.hold: unknown operation pya; the job has"},
      {{"operations.pay.weight=0"}, "operations.pay.weight: must be above 0"},
      {{"operations.pay.weight=-1"}, "operations.pay.weight: "},
      {{"operations.pay.hodl=1ms"}, "the nearest known key is hold"},
      {{"operations.pay=1"}, "expected the operation's settings"},
      {{"keys=uniform(3)"},
       "job.yaml:7: operations.batch.keys_per_attempt: an attempt cannot take 4"},
      {{"keys=own"}, "cannot take 4 different keys"},
      {{"operations.pay.hold=2ms", "hold=3ms"}, "hold: has no effect"},
      {{"reentrancy=2"}, "cannot be combined with reentrancy"},
      {{"renew=true", "lease=6s"}, "at most two thirds of the lease"},
      {{"trace.file=a.csv"}, "cannot be combined with a trace"},
      {{"work=same_pool"}, "work: needs a connection pool"}};
  for (const auto& [set, text] : cases) EXPECT_THAT(error_of_mix(set), HasSubstr(text));
}

TEST(operations, with_an_invalid_name_are_refused_with_the_rule) {
  const std::vector<std::string> names{"order.create", "pay.now", "下单",
                                       "a b",          "1st",     std::string(33, 'a')};
  for (const std::string& name : names) {
    const auto states_rule = HasSubstr(
        "at most 32 ASCII letters, digits, '_' and '-' that starts with a letter, not '" + name);
    EXPECT_THAT(error_of_mix({"operations." + name + ".weight=1"}), states_rule);
    const std::string yaml =
        "stop: {duration: 1s}\noperations: {" + name + ": {weight: 1, hold: 1ms}}";
    EXPECT_THAT([&] { parse_job(yaml, "job.yaml"); },
                testing::ThrowsMessage<config_error>(states_rule));
  }
  EXPECT_EQ(error_of_mix({"operations." + std::string(32, 'a') + ".weight=1"}), "no error");
}

TEST(bursts, replace_the_warmup_and_the_stop_conditions) {
  const job j = mixed_job({"load.burst=20000"});
  EXPECT_EQ(j.loop, loop_kind::open);
  EXPECT_EQ(j.warmup, 0s);
  EXPECT_EQ(j.stop_samples, 20'000U);
  EXPECT_EQ(j.backlog, 20'000U);
  EXPECT_EQ(parse_job(print_job(j), "again.yaml"), j);
}

TEST(standby_jobs, hold_for_longer_than_the_warmup_and_the_run) {
  const auto holding = [](const std::string& hold) {
    return parse_job("warmup: 1s\nstop: {duration: 4s}\nhold: " + hold, "job.yaml");
  };
  EXPECT_FALSE(holding("5s").is_standby());
  EXPECT_FALSE(holding("exponential(1h)").is_standby());
  EXPECT_TRUE(holding("6s").is_standby());
  EXPECT_EQ(holding("6s").warmup, 0s);
}

}  // namespace
}  // namespace lockmark::config
