#include "harness/base/key_space.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>
#include <set>
#include <vector>

namespace lockmark {
namespace {

using testing::ElementsAre;

std::vector<std::uint32_t> keys_to_clean(const key_space& keys, std::size_t batch) {
  std::vector<std::uint32_t> all;
  std::uint64_t cursor = 0;
  for (;;) {
    const auto next = keys.next_to_clean(cursor, batch);
    if (next.empty()) return all;
    EXPECT_LE(next.size(), batch);
    all.insert(all.end(), next.begin(), next.end());
  }
}

TEST(key_space, derives_names_from_numbers) {
  const key_space keys = key_space::numbered(2'000'000'000);
  EXPECT_EQ(keys.name(1'999'999'999), "k1999999999");
  EXPECT_EQ(keys.longest_name(), "k1999999999");
  EXPECT_EQ(keys.path(273), "b17/k273");
  EXPECT_EQ(key_space::numbered(300).path(273), "k273");
}

TEST(key_space, cleans_all_keys_if_it_is_small_and_only_dirty_keys_otherwise) {
  EXPECT_THAT(keys_to_clean(key_space::numbered(3), 2), ElementsAre(0, 1, 2));
  const key_space large = key_space::numbered(100'000'000);
  EXPECT_THAT(keys_to_clean(large, 2), ElementsAre());
  for (const std::uint32_t key : {99'999'999U, 7U, 70'000U, 7U}) large.dirty().add(key);
  EXPECT_THAT(keys_to_clean(large, 2), ElementsAre(7, 70'000, 99'999'999));
}

TEST(key_set, agrees_with_a_plain_set_in_sparse_dense_and_full_blocks) {
  const key_space keys = key_space::numbered(2'000'000'000);
  std::set<std::uint32_t> expected;
  const auto add = [&](std::uint64_t key) {
    keys.dirty().add(static_cast<std::uint32_t>(key));
    expected.insert(static_cast<std::uint32_t>(key));
  };
  std::mt19937 random(1);
  for (std::uint32_t key = 65'536; key < 2 * 65'536; ++key) add(key);
  for (int i = 0; i < 20'000; ++i) add(random() % 200'000);
  for (int i = 0; i < 2'000; ++i) add(random() % keys.size());
  EXPECT_EQ(keys_to_clean(keys, 999), std::vector(expected.begin(), expected.end()));
}

}  // namespace
}  // namespace lockmark
