#include "harness/job/pace/attempt_mix.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

namespace lockmark::pace {
namespace {

config::job job_of_mix(const std::string& yaml) {
  return config::parse_job("stop: {duration: 1s}\n" + yaml, "job.yaml");
}

TEST(attempt_mix, draws_different_keys_from_any_distribution) {
  for (const std::string keys : {"uniform(5)", "zipf(5, 10)", "hotspot(5, 1, 99.99%)", "unique"}) {
    const config::job job = job_of_mix("keys_per_attempt: 5\nkeys: " + keys);
    attempt_mix mix(job, {});
    stats::random_source random(1);
    std::vector<std::uint32_t> drawn;
    for (int n = 0; n < 200; ++n) {
      const plan p = mix.draw(random, 0, drawn);
      ASSERT_EQ(std::set(drawn.begin(), drawn.end()).size(), 5U) << keys;
      ASSERT_TRUE(std::ranges::is_sorted(drawn));
      ASSERT_LT(drawn.back(), job.key_count());
      ASSERT_EQ(p.key, drawn.front());
    }
  }
}

TEST(attempt_mix, a_random_order_does_not_favor_hot_keys) {
  attempt_mix mix(job_of_mix("keys_per_attempt: 2\nkey_order: random\nkeys: zipf(2, 5)"), {});
  stats::random_source random(1);
  std::vector<std::uint32_t> drawn;
  int hot_first = 0;
  for (int n = 0; n < 10'000; ++n) hot_first += mix.draw(random, 0, drawn).key == 0 ? 1 : 0;
  EXPECT_NEAR(hot_first, 5000, 200);
}

TEST(attempt_mix, follows_the_weights_and_key_sets) {
  const config::job job =
      job_of_mix("operations: {a: {weight: 1}, b: {weight: 9, key_set: b, hold: 1ms}}");
  attempt_mix mix(job, {});
  std::vector<std::uint32_t> drawn;
  int of_a = 0;
  for (std::uint64_t arrival = 0; arrival < 10'000; ++arrival) {
    stats::random_source random = random_of_arrival(job.seed, arrival);
    const plan p = mix.draw(random, 0, drawn);
    ASSERT_EQ(p.operation, mix.class_of(arrival).operation);
    ASSERT_EQ(p.key, p.operation);
    ASSERT_EQ(p.hold, std::chrono::milliseconds{p.operation});
    of_a += p.operation == 0 ? 1 : 0;
  }
  EXPECT_NEAR(of_a, 1000, 120);
}

}  // namespace
}  // namespace lockmark::pace
