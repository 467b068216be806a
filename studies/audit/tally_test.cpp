#include "studies/audit/tally.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace lockmark::audit {
namespace {

// F fails, P passes, I is inconclusive, T proves two holders, and K fails with a known cause. Lower
// case is the same during a stall. Every attempt must be needed, and no more.
case_result verdict_of(std::string_view attempts) {
  tally all;
  for (const char c : attempts) {
    EXPECT_GT(all.attempts_needed(), 0U) << attempts;
    const int upper = std::toupper(c);
    const verdict is = upper != 'P' && upper != 'I' ? verdict::fail
                       : upper == 'P'               ? verdict::pass
                                                    : verdict::inconclusive;
    attempt done{is, is == verdict::pass ? "" : "why"};
    done.is_proof = upper == 'T';
    all.add(done, c != upper);
    if (c == 'K') all.confirm_by_others();
  }
  EXPECT_EQ(all.attempts_needed(), 0U) << attempts;
  case_result result;
  all.conclude(result);
  return result;
}

TEST(tally, reports_a_failure_only_after_three) {
  EXPECT_EQ(verdict_of("FFF").shown.is, verdict::fail);
  EXPECT_EQ(verdict_of("FPFF").attempts, 4U);
  EXPECT_EQ(verdict_of("FPPP").shown.is, verdict::inconclusive);
  EXPECT_THAT(verdict_of("FPFPPPPPPPP").shown.finding, testing::HasSubstr("2 of 11"));
  EXPECT_EQ(verdict_of("FPFPPPF").shown.is, verdict::fail);
}

TEST(tally, never_fails_because_of_a_stall) {
  EXPECT_EQ(verdict_of("ffff").shown.is, verdict::inconclusive);
  EXPECT_EQ(verdict_of("ffP").shown.is, verdict::pass);
  EXPECT_EQ(verdict_of("FFffff").shown.is, verdict::inconclusive);
  EXPECT_EQ(verdict_of("fFFF").failures, 3U);
}

TEST(tally, pursues_two_holders_that_were_seen_once) {
  EXPECT_EQ(verdict_of("ttt").shown.is, verdict::fail);
  EXPECT_EQ(verdict_of("TPPPPPT").shown.is, verdict::fail);
  EXPECT_THAT(verdict_of("tPPPPPPPPP").shown.finding, testing::HasSubstr("1 of 10"));
}

TEST(tally, needs_one_failure_for_a_known_cause) {
  EXPECT_EQ(verdict_of("K").shown.is, verdict::fail);
  EXPECT_EQ(verdict_of("kP").shown.is, verdict::pass);
}

TEST(tally, keeps_only_the_rules_that_every_failure_broke) {
  tally all;
  for (const char* second : {"release", "timeout", "release"}) {
    all.add({verdict::fail, "why", {}, {"harm", "tokens", second}}, false);
  }
  EXPECT_THAT(all.failure().rules, testing::ElementsAre("harm", "tokens"));
}

TEST(tally, does_not_repeat_a_pass) {
  EXPECT_EQ(verdict_of("P").shown.is, verdict::pass);
  EXPECT_EQ(verdict_of("p").shown.is, verdict::pass);
  EXPECT_EQ(verdict_of("IP").shown.is, verdict::pass);
  EXPECT_EQ(verdict_of("II").shown.is, verdict::inconclusive);
}

}  // namespace
}  // namespace lockmark::audit
