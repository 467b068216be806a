#include <gtest/gtest.h>

#include <map>

#include "harness/base/stats/random.hpp"
#include "harness/measure/check/key_map.hpp"

namespace lockmark::check {
namespace {

TEST(key_index, behaves_like_a_map_and_stays_small) {
  const shared_keys keys(key_index(1U << 30U, 0, 100));
  key_map<int> uses(keys);
  std::map<std::uint32_t, int> expected;
  stats::random_source random(1);
  for (int n = 0; n < 50'000; ++n) {
    const auto key = static_cast<std::uint32_t>(random.below(n % 2 == 0 ? 200 : 1U << 30U));
    ASSERT_EQ(uses.find(key) != nullptr, expected.contains(key));
    ASSERT_EQ(++uses[key], ++expected[key]);
    ASSERT_LT(keys.index->record_of(key), 500U);
    if (!keys.index->sweep_is_due()) continue;
    keys.index->sweep([&](std::uint32_t idle) {
      if (idle < 20) return false;
      uses.erase(idle);
      return expected.erase(idle) == 1;
    });
  }
}

}  // namespace
}  // namespace lockmark::check
