#include "studies/capacity/search/objective.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "studies/capacity/search/evidence.hpp"
#include "studies/capacity/search/rate_search.hpp"

namespace lockmark::capacity {
namespace {

TEST(objective, is_read_as_it_is_printed) {
  for (const char* text : {"p99<20ms", "p99.9<1s", "p50<800us", "p99.99<1.5s"}) {
    const auto o = parse_objective(text);
    ASSERT_TRUE(o) << text;
    EXPECT_EQ(print_objective(*o), text);
  }
  EXPECT_EQ(*parse_objective(" p99 < 20ms "), (objective{0.99, 20'000'000}));
}

TEST(objective, accepts_every_name_of_a_percentile) {
  for (const char* text : {"P99<20ms", "acquire_p99<20ms", "p99 latency < 20ms"}) {
    const auto o = parse_objective(text);
    ASSERT_TRUE(o) << text;
    EXPECT_EQ(print_objective(*o), "p99<20ms");
  }
  EXPECT_FALSE(parse_objective("handoff_p99<20ms"));
}

TEST(objective, says_what_was_expected) {
  for (const char* text : {"", "p99", "99<20ms", "p<20ms", "p0<20ms", "p100<20ms", "p99<20",
                           "p99<0s", "p99>20ms", "mean<1ms"}) {
    const auto o = parse_objective(text);
    ASSERT_FALSE(o) << text;
    EXPECT_THAT(o.error().sentence, testing::HasSubstr("expected")) << text;
  }
}

TEST(objective, knows_how_many_attempts_it_needs) {
  EXPECT_EQ(parse_objective("p99<1s")->attempts_needed(), 368);
  EXPECT_EQ(parse_objective("p99.9<1s")->attempts_needed(), 3688);
}

}  // namespace
}  // namespace lockmark::capacity
