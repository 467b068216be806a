#include <gtest/gtest.h>

#include <map>

#include "harness/base/stats/random.hpp"
#include "harness/measure/check/key_map.hpp"

namespace lockmark::check {
namespace {

TEST(key_index, behaves_like_a_map_and_stays_small) {
  const shared_keys keys(key_index(1U << 30U, 0, 100));
  key_map<std::int64_t> uses(keys);
  std::map<std::uint32_t, int> expected;
  stats::random_source random(1);
  for (int n = 0; n < 50'000; ++n) {
    const auto key = static_cast<std::uint32_t>(random.below(n % 2 == 0 ? 200 : 1U << 30U));
    ASSERT_EQ(uses.find(key) != nullptr, expected.contains(key));
    ASSERT_EQ(++uses[key], ++expected[key]);
    ASSERT_LT(keys.index->records(), 500U);
    if (!keys.index->sweep_is_due()) continue;
    keys.index->sweep([&](std::uint32_t idle) {
      if (idle < 20) return false;
      uses.erase(idle);
      return expected.erase(idle) == 1;
    });
  }
}

TEST(key_index, keeps_the_parts_of_a_record_apart_and_visits_few_keys_in_order) {
  const shared_keys keys(100);
  const key_map<std::vector<int>> lists(keys);
  const key_map<std::int64_t> counts(keys);
  for (const std::uint32_t key : {70U, 3U, 70U, 99U}) {
    lists[key].push_back(1);
    ++counts[key];
  }
  std::vector<std::uint32_t> visited;
  lists.for_each([&](std::uint32_t key, const std::vector<int>& list) {
    visited.push_back(key);
    EXPECT_EQ(std::ssize(list), counts[key]);
  });
  EXPECT_EQ(visited, (std::vector<std::uint32_t>{3, 70, 99}));
  EXPECT_EQ(keys.index->records(), 3U);
}

}  // namespace
}  // namespace lockmark::check
