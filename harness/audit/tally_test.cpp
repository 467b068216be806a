#include "harness/audit/tally.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace lockmark::audit {
namespace {

// F fails, P passes, I is inconclusive, and lower case is the same during a stall. Every attempt
// must be needed, and no more.
case_result verdict_of(std::string_view attempts) {
  tally all;
  for (const char c : attempts) {
    EXPECT_GT(all.attempts_needed(), 0U) << attempts;
    const int upper = std::toupper(c);
    const verdict is = upper == 'F'   ? verdict::fail
                       : upper == 'P' ? verdict::pass
                                      : verdict::inconclusive;
    all.add({is, is == verdict::pass ? "" : "why"}, c != upper);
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
  EXPECT_THAT(verdict_of("FPFPP").shown.finding, testing::HasSubstr("2 of 5"));
}

TEST(tally, never_fails_because_of_a_stall) {
  EXPECT_EQ(verdict_of("ffff").shown.is, verdict::inconclusive);
  EXPECT_EQ(verdict_of("ffP").shown.is, verdict::pass);
  EXPECT_EQ(verdict_of("FFffff").shown.is, verdict::inconclusive);
  EXPECT_EQ(verdict_of("fFFF").failures, 3U);
}

TEST(tally, does_not_repeat_a_pass) {
  EXPECT_EQ(verdict_of("P").shown.is, verdict::pass);
  EXPECT_EQ(verdict_of("p").shown.is, verdict::pass);
  EXPECT_EQ(verdict_of("IP").shown.is, verdict::pass);
  EXPECT_EQ(verdict_of("II").shown.is, verdict::inconclusive);
}

}  // namespace
}  // namespace lockmark::audit
