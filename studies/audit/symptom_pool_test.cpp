#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "studies/audit/tally.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

// Each letter is a case that fails once.
bool is_pooled(std::string_view cases, duration apart, bool may_be_slowness = false) {
  symptom_pool pool;
  const attempt failed{.is = verdict::fail, .cause = "throws", .may_be_slowness = may_be_slowness};
  time_point now{};
  for (const char id : cases) pool.add({id}, failed, now += apart);
  return pool.is_confirmed("throws");
}

TEST(symptom_pool, confirms_three_separate_failures_in_several_cases) {
  EXPECT_TRUE(is_pooled("abc", 5s));
  EXPECT_FALSE(is_pooled("ab", 5s));
  EXPECT_FALSE(is_pooled("abcdef", 10ms));
  EXPECT_FALSE(is_pooled("abc", 5s, true));
}

}  // namespace
}  // namespace lockmark::audit
