// The gate's reading of run folders, and the sentences for unusable ones.
#include "studies/gate/evidence/metrics.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/analysis/saving/result_json.hpp"
#include "harness/analysis/testing/sample_result.hpp"
#include "harness/base/errors.hpp"
#include "harness/output/testing/edited.hpp"

namespace lockmark::gate {
namespace {

using testing::Each;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

report::recorded_run sample() {
  return {"first", run::to_json(run::sample_run{}.r)};
}

template <class Action>
std::string sentence_of(Action action) {
  try {
    action();
  } catch (const usage_error& e) {
    return e.what();
  }
  return "no usage_error";
}

TEST(gate_metrics, are_read_from_a_run) {
  const auto run = sample();
  const auto all = measured_by(known_metrics(true), false, run, "the baseline");
  const block b = block_of(all, run, "the baseline");
  ASSERT_EQ(b.values.size(), all.size());
  for (const double v : b.values) EXPECT_GT(v, 0);
  EXPECT_TRUE(b.control);
}

TEST(gate_metrics, of_an_operation_are_read_from_its_own_attempts) {
  run::result r = run::sample_run{}.r;
  r.job.operations = {{"pay.weight", "1"}};
  run::operation_totals& pay = r.totals.of_operation(0);
  pay.response.record(1000, 750);
  pay.counts[run::counter::granted] = 750;
  pay.counts[run::counter::refused_deadline] = 250;
  const report::recorded_run run{"first", run::to_json(r)};
  EXPECT_EQ(value_of("pay.success_rate", run, ""), 0.75);
  EXPECT_EQ(value_of("pay.acquire_p50", run, ""), 1000);
  EXPECT_EQ(metrics_of(r.job, false).size(), known_metrics(false).size() + 3);
  EXPECT_TRUE(metric_named("pay.success_rate")->higher_is_better);
  EXPECT_FALSE(metric_named("pay.handoff_p50"));
}

TEST(gate_metrics, that_the_run_lacks_are_left_out_unless_asked_for) {
  auto run = sample();
  report::edited(run).content["handoff"]["transfer"] = nullptr;
  const auto all = measured_by(known_metrics(true), false, run, "the baseline");
  EXPECT_EQ(all.size(), known_metrics(true).size() - 1);
  EXPECT_THAT(sentence_of([&] { measured_by(known_metrics(true), true, run, "the baseline"); }),
              HasSubstr("--metrics: the baseline did not report handoff_p50"));
}

TEST(gate_metrics, keep_a_count_that_drops_to_zero_in_a_later_block) {
  const std::vector counted{*metric_named("server_commands_per_acquire")};
  auto run = sample();
  report::edited(run).content["cost_per_acquire"].update(
      {{"grants", 4}, {"server_commands_per_grant", 0}});
  EXPECT_THAT(measured_by(counted, false, run, "the baseline"), testing::IsEmpty());
  EXPECT_THAT(block_of(counted, run, "the candidate").values, testing::ElementsAre(0.125));
  report::edited(run).content["cost_per_acquire"]["server_commands_per_grant"] = nullptr;
  EXPECT_THROW(block_of(counted, run, "the candidate"), usage_error);
}

TEST(gate_metrics, need_enough_attempts) {
  auto run = sample();
  for (auto& entry : run.quantiles.response.quantiles) {
    entry.n = 120;
    entry.supported = false;
  }
  EXPECT_THAT(sentence_of([&] { value_of("acquire_p99", run, "the candidate"); }),
              HasSubstr("p99 needs 368 attempts per run, but the candidate had 120"));
}

// A p99 among timed-out attempts, and what a slow harness leaves: values in doubt.
TEST(gate_metrics, doubt_a_recovery_that_no_client_waited_for) {
  auto run = sample();
  const std::vector all{metric_named("recovery").value_or(metric{})};
  for (const double blocked_ns : {1e9, 5e9}) {
    report::edited(run).content["faults"][0].update(
        {{"recovery_ns", 5'000'000'000}, {"blocked_ns", blocked_ns}, {"harmless", false}});
    EXPECT_EQ(block_of(all, run, "x", pairing::paired).doubts[0].may_be_better, blocked_ns < 5e9);
  }
}

TEST(gate_metrics, doubt_what_is_only_a_bound) {
  auto run = sample();
  const auto all = known_metrics(true);
  const auto doubts = [&](pairing paired = pairing::paired) {
    return block_of(all, run, "x", paired).doubts;
  };
  const auto is_measured = testing::Field(&value_doubt::why, IsEmpty());
  const auto p99 = [&](const nlohmann::ordered_json& value) {
    report::edited changed(run);
    for (auto& entry : changed.content["quantiles"]["response"]["quantiles"]) {
      if (entry["q"] == 0.99) entry["value_ns"] = value;
    }
  };
  const auto limited_by = [&](const char* id) {
    report::edited(run).content["verdict"]["bound"] = ">=";
    report::edited(run).content["verdict"]["reasons"] = {id};
    report::edited(run).content["verdict"]["messages"] = {{{"id", id}, {"values", {"1", "2"}}}};
  };
  p99(2'000'000);
  EXPECT_THAT(doubts(), Each(is_measured));

  limited_by("busy_worker");
  EXPECT_EQ(doubts()[0].why, "was limited by the load generator (busy_worker)");
  EXPECT_TRUE(doubts()[0].may_be_better);
  EXPECT_THAT(doubts()[5], is_measured);  // an exact count
  EXPECT_THAT(doubts(pairing::paired_executables), Each(is_measured));

  limited_by("hiccups");
  EXPECT_THAT(doubts(), Each(is_measured));
  EXPECT_THAT(doubts(pairing::stored)[0], is_measured);
  EXPECT_THAT(doubts(pairing::stored)[1], Not(is_measured));

  report::edited(run).content["verdict"]["messages"].push_back(
      {{"id", "long_pipe"}, {"values", {"2", "p99"}}});
  EXPECT_TRUE(has_only_noise(run));
  report::edited(run).content["durations"]["pipe"]["p50_ns"] = 1'000'000;
  report::edited(run).content["durations"]["pipe"]["p99_ns"] = 3'000'000;
  EXPECT_THAT(doubts(), Each(is_measured));
  EXPECT_EQ(block_of(all, run, "x").values[0], value_of("acquire_p50", run, "x"));
  EXPECT_EQ(block_of(all, run, "x").values[1], 5'000'000);
  report::edited(run).content["verdict"]["messages"].back()["values"][1] = "p50";
  EXPECT_GT(block_of(all, run, "x").values[0], value_of("acquire_p50", run, "x"));
  EXPECT_TRUE(was_only_stalled(run));
  report::edited(run).content["verdict"]["messages"].push_back(
      {{"id", "lost_host"}, {"values", {"a"}}});
  EXPECT_FALSE(was_only_stalled(run));

  p99("> 1000000000");
  EXPECT_EQ(value_of("acquire_p99", run, "x"), 1e9);
  EXPECT_TRUE(doubts()[1].may_be_worse);
  EXPECT_EQ(doubts()[1].why,
            "has only a lower bound (> 1.0 s), because too many attempts were not granted");
}

TEST(gate_metrics, need_a_run_as_lockmark_writes_it) {
  auto run = sample();
  auto content = run.content();
  content.erase("quantiles");
  EXPECT_THAT(sentence_of([&] { report::run_in(content.dump(), "first/run.json"); }),
              HasSubstr("run first: invalid run.json"));
}

TEST(gate_hosts, are_told_apart) {
  const auto run = sample();
  auto other = sample();
  EXPECT_EQ(host_fingerprint(run), host_fingerprint(other));
  report::edited(other).content["provenance"]["host"]["cpu_model"] = "another";
  EXPECT_NE(host_fingerprint(run), host_fingerprint(other));
}

}  // namespace
}  // namespace lockmark::gate
