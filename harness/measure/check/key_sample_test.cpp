#include "harness/measure/check/key_sample.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace lockmark::check {
namespace {

std::vector<std::uint32_t> keys_in(const key_sample& sample) {
  std::vector<std::uint32_t> kept;
  for (std::uint32_t key = 0; key < sample.all_keys(); ++key) {
    if (sample.keeps(key)) kept.push_back(key);
  }
  return kept;
}

TEST(key_sample, only_shrinks_and_knows_its_size) {
  const std::array<std::uint32_t, 3> listed{1, 77, 0};
  for (const std::uint64_t keys : {1, 2, 3, 100, 1024, 30'030}) {
    for (key_sample sample :
         {key_sample(keys), key_sample(keys, 10), key_sample(keys, 0, listed)}) {
      std::vector<std::uint32_t> before = keys_in(sample);
      ASSERT_EQ(before.size(), keys);
      EXPECT_FALSE(sample.narrow(keys));
      for (std::uint64_t limit = keys; limit > 0;) {
        limit /= 2;
        ASSERT_TRUE(sample.narrow(limit));
        EXPECT_FALSE(sample.narrow(limit + 1));
        std::vector<std::uint32_t> now = keys_in(sample);
        EXPECT_EQ(now.size(), sample.size()) << keys << " keys, limit " << limit;
        EXPECT_EQ(now.empty(), limit == 0);
        EXPECT_TRUE(std::ranges::includes(before, now));
        before = std::move(now);
      }
    }
  }
}

TEST(key_sample, keeps_the_hottest_keys_longest) {
  key_sample skewed(1000, 4);
  skewed.narrow(3);
  EXPECT_THAT(keys_in(skewed), testing::ElementsAre(0, 1, 2));
  const std::array<std::uint32_t, 3> hottest{900, 17, 5};
  key_sample traced(1000, 0, hottest);
  traced.narrow(2);
  EXPECT_THAT(keys_in(traced), testing::ElementsAre(17, 900));
}

TEST(key_sample, is_spread_over_the_keys_in_use) {
  key_sample sample(4'000'000'000);
  sample.narrow(40'000'000);
  int kept = 0;
  for (std::uint32_t key = 0; key < 100'000; ++key) kept += sample.keeps(key) ? 1 : 0;
  EXPECT_NEAR(kept, 1000, 50);
  EXPECT_DOUBLE_EQ(sample.weight(0), 100);
}

TEST(key_sample, shrinks_as_a_buffer_fills) {
  EXPECT_EQ(limit_for_buffer(0.49, 1'000'000), no_key_limit);
  EXPECT_LT(limit_for_buffer(0.51, 1'000'000), 200'000U);
  EXPECT_GT(limit_for_buffer(0.51, 1'000'000), limit_for_buffer(0.56, 1'000'000));
  EXPECT_EQ(limit_for_buffer(0.94, 1'000'000), 1U);
  EXPECT_EQ(limit_for_buffer(0.94, 1), 1U);
  EXPECT_EQ(limit_for_buffer(0.96, 1), 0U);
}

}  // namespace
}  // namespace lockmark::check
