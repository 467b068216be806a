#include "harness/base/stats/distributions.hpp"

#include <gtest/gtest.h>

namespace lockmark::stats {
namespace {

TEST(student_quantile, agrees_with_the_tables) {
  EXPECT_NEAR(student_quantile(0.025, 1), 12.706, 0.0005);
  EXPECT_NEAR(student_quantile(0.025, 9), 2.262, 0.0005);
  EXPECT_NEAR(student_quantile(0.005, 29), 2.756, 0.0005);
}

// Ten tosses of a coin have fewer than 2 heads with probability 11/1024, and fewer than 3 with
// 56/1024.
TEST(binomial_lower_bound, leaves_at_most_the_tail_below_it) {
  EXPECT_EQ(binomial_lower_bound(10, 0.5, 0.05), 2);
  EXPECT_EQ(binomial_lower_bound(10, 0.5, 0.06), 3);
  EXPECT_EQ(binomial_lower_bound(1, 0.5, 0.025), 0);
  EXPECT_EQ(binomial_lower_bound(0, 0.5, 0.025), 0);
}

}  // namespace
}  // namespace lockmark::stats
