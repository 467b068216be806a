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

}  // namespace
}  // namespace lockmark::gate
