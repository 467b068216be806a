// Rounds, and the metrics that reveal an intermittent slowdown.
#include "studies/gate/decision/pooled.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "studies/gate/testing/simulated_session.hpp"

namespace lockmark::gate {
namespace {

const metric tail_metric{.name = "pooled_p99", .summary = summary_kind::pooled_tail};
const metric total_metric{
    .name = "total_throughput", .higher_is_better = true, .summary = summary_kind::total};

block block_with(double value, const char* process = "", double seconds = 0.25) {
  return {.values = {value}, .control = {}, .process = process, .seconds = seconds};
}

TEST(gate_pooled, tail_is_that_of_all_attempts) {
  std::vector<round_blocks> side(2, {block_with(1)});
  side[0][0].latencies = {{100, 980}};
  side[1][0].latencies = {{100, 5}, {5'000, 10}, {9'000, 5}};
  EXPECT_EQ(pooled_value(tail_metric, 0, side), 5'000);
  EXPECT_THAT(pooled_by_round(tail_metric, 0, side), testing::ElementsAre(100, 9'000));
}

TEST(gate_pooled, throughput_is_all_grants_over_all_time) {
  const std::vector<round_blocks> side{{block_with(1'000, "", 1), block_with(200, "", 3)}};
  EXPECT_DOUBLE_EQ(pooled_value(total_metric, 0, side), 400);
}

TEST(gate_pooled, rarity_grows_with_the_noise) {
  slow_blocks slow;
  slow.pairs = 40;
  const rarity quiet = rarity_of(tail_metric, slow, 10);
  EXPECT_NEAR(quiet.share_of_blocks, 0.0881, 0.001);  // 1 - 0.025^(1/40)
  EXPECT_NEAR(quiet.share_of_processes, 0.3085, 0.001);
  EXPECT_NEAR(quiet.factor, 3, 1e-9);
  slow.of_candidate = 8;
  slow.of_baseline = 8;
  EXPECT_NEAR(rarity_of(tail_metric, slow, 10).share_of_blocks, 0.3565 / 0.8, 0.002);
}

TEST(gate_pooled, finds_a_slowdown_that_the_typical_pair_hides) {
  stats::random_source random(1);
  simulation s = whole_gate(0.03, 0.25);
  s.slow_share = 0.2;
  const conclusion c = s.run(random);
  EXPECT_EQ(c.how, decision::regression);
  EXPECT_THAT(c.reasons, testing::Contains(testing::HasSubstr("the candidate was far slower in")));
  EXPECT_EQ(c.metrics.front().how, decision::pass);
}

TEST(gate_pooled, does_not_pass_it_against_stored_runs) {
  simulation s = whole_gate(0.03, 1);
  s.stored = 20;
  EXPECT_GE(s.count(decision::pass, 10), 9);
  s.slow_share = 0.3;
  EXPECT_EQ(s.count(decision::pass, 10), 0);
}

TEST(gate_rounds, end_after_four_short_pairs_or_when_both_sides_restart) {
  session s({total_metric});
  for (std::size_t i = 1; i <= most_pairs_in_round; ++i) {
    s.add(pair{block_with(1, "a"), block_with(1, "b")});
    EXPECT_EQ(s.is_round_open(), i < most_pairs_in_round);
  }
  s.add(pair{block_with(1, "c"), block_with(1, "d")});
  s.add(pair{block_with(1, "c"), block_with(1, "e")});
  EXPECT_EQ(s.conclude().rounds, 2U);
  s.add(pair{block_with(1, "f"), block_with(1, "g")});
  EXPECT_EQ(s.conclude().rounds, 3U);
  s.add(pair{block_with(1, "f", 5), block_with(1, "g", 5)});
  EXPECT_FALSE(s.is_round_open());
}

TEST(gate_rounds, from_one_stored_process_fail_only_a_large_change) {
  const auto verdict_at = [](double factor) {
    std::vector<block> stored;
    stored.reserve(12);
    for (int i = 0; i < 12; ++i) stored.push_back(block_with(100 + 0.1 * i, "one"));
    session s({{"acquire_p50"}}, stored);
    while (s.wants_more()) s.add(block_with(factor * 100));
    EXPECT_THAT(s.conclude().notes, testing::Contains(testing::HasSubstr("only 1 process")));
    return s.conclude().how;
  };
  EXPECT_EQ(verdict_at(1.1), decision::warning);
  EXPECT_EQ(verdict_at(1.5), decision::regression);
}

}  // namespace
}  // namespace lockmark::gate
