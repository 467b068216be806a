// What the gate says about blocks that were INVALID.
#include "studies/gate/evidence/block_log.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace lockmark::gate {
namespace {

conclusion amended(const block_log& log) {
  conclusion c;
  c.how = decision::pass;
  c.pairs = 40;
  log.amend(c);
  return c;
}

TEST(gate_block_log, reports_noisy_blocks_that_count) {
  block_log log;
  log.add_used({"noisy", nlohmann::ordered_json::parse(R"({"verdict": {"valid": false,
      "messages": [{"id": "late_attempts", "values": []}]}})")});
  EXPECT_EQ(amended(log).how, decision::pass);
  EXPECT_THAT(amended(log).notes,
              testing::ElementsAre(testing::HasSubstr("noisy in 1 of 1 blocks, and 1 would be")));
}

TEST(gate_block_log, does_not_let_repetitions_hide_a_failing_candidate) {
  block_log log;
  log.add_discarded(true, "INVALID: errors", true);
  EXPECT_EQ(amended(log).how, decision::pass);
  EXPECT_THAT(amended(log).notes, testing::ElementsAre(testing::HasSubstr("INVALID: errors")));
  for (int i = 0; i < 4; ++i) log.add_discarded(true, "INVALID: errors", true);
  EXPECT_EQ(amended(log).how, decision::inconclusive);
  for (int i = 0; i < 4; ++i) log.add_discarded(false, "INVALID: errors", true);
  EXPECT_EQ(amended(log).how, decision::pass);
}

report::recorded_run hung_after(int grants) {
  return {"hung", {{"cost_per_acquire", {{"grants", grants}}}}};
}

TEST(gate_block_log, blames_a_hang_in_the_first_call_at_once) {
  block_log log;
  EXPECT_FALSE(log.blames_candidate_for_hangs(5000, 0));
  log.add_hang(true, hung_after(0));
  EXPECT_TRUE(log.blames_candidate_for_hangs(5000, 0));
}

TEST(gate_block_log, neither_blames_nor_passes_a_hang_that_may_be_chance) {
  block_log log;
  log.add_hang(true, hung_after(500));
  EXPECT_FALSE(log.blames_candidate_for_hangs(60'000, 55'000));
  EXPECT_EQ(amended(log).how, decision::inconclusive);
  EXPECT_THAT(amended(log).reasons, testing::ElementsAre(testing::HasSubstr("hung in 1 of")));
  for (int i = 0; i < 11; ++i) log.add_hang(true, hung_after(500));
  EXPECT_TRUE(log.blames_candidate_for_hangs(60'000, 55'000));
  log.add_hang(false, hung_after(500));
  EXPECT_FALSE(log.blames_candidate_for_hangs(60'000, 55'000));
}

}  // namespace
}  // namespace lockmark::gate
