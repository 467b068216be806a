#include "harness/base/stats/median.hpp"

#include <gtest/gtest.h>

namespace lockmark::stats {
namespace {

TEST(median, of_an_odd_number_is_the_middle_value) {
  const std::vector<double> sorted{1, 2, 9};
  EXPECT_EQ(median({9, 1, 2}), 2);
  EXPECT_EQ(lower_median(sorted), 2);
  EXPECT_EQ(upper_median(sorted), 2);
}

TEST(median, of_an_even_number_depends_on_the_definition) {
  const std::vector<double> sorted{1, 2, 4, 9};
  EXPECT_EQ(median({9, 2, 1, 4}), 3);
  EXPECT_EQ(lower_median(sorted), 2);
  EXPECT_EQ(upper_median(sorted), 4);
}

TEST(median, of_an_empty_list_is_zero) {
  EXPECT_EQ(median({}), 0);
}

}  // namespace
}  // namespace lockmark::stats
