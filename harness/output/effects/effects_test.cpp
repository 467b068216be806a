#include "harness/output/effects/effects.hpp"

#include <gmock/gmock.h>

#include "harness/base/stats/random.hpp"

namespace lockmark::what_if {
namespace {

using testing::EndsWith;

std::vector<sample> rounds(double tps, double success, stats::quantile_ns p99) {
  return {{tps - 1, success, p99}, {tps, success, p99}, {tps + 1, success, p99}};
}

constexpr stats::quantile_ns fast{10'000'000}, slow{100'000'000}, timed_out{50'000'000, true};

TEST(what_if, ends_with_the_change_that_helps_most) {
  const auto found =
      conclude(rounds(190, 1, slow), {{{"clients", "more clients", {}}, rounds(190, 1, slow)},
                                      {{"hold", "half the hold", {}}, rounds(190, 1, fast)},
                                      {{"pool", "a pool of 8", {}}, rounds(300, 1, slow)}});
  EXPECT_EQ(found.best, "pool");
  EXPECT_EQ(found.text,
            "No gain: more clients. Also helps: half the hold. Best: a pool of 8, which raises "
            "TPS from 190 to 300.");
}

TEST(what_if, names_the_price_of_more_throughput_and_prefers_a_change_without_one) {
  const auto found = conclude(rounds(100, 0.2, fast), {{{"a", "a", {}}, rounds(300, 0.1, fast)},
                                                       {{"b", "b", {}}, rounds(200, 0.2, fast)}});
  EXPECT_THAT(found.text, testing::StartsWith("Also helps: a (at a lower success rate). Best: b,"));
}

TEST(what_if, takes_no_lower_latency_for_a_gain_if_it_costs_throughput_or_is_a_timeout) {
  const auto found = conclude(rounds(190, 1, slow), {{{"a", "a", {}}, rounds(100, 1, fast)},
                                                     {{"b", "b", {}}, rounds(190, 1, timed_out)}});
  EXPECT_EQ(found.changes[0].outcome, "hurts");
  EXPECT_NE(found.changes[1].outcome, "helps");
  EXPECT_FALSE(found.best);
}

TEST(what_if, claims_no_lack_of_effect_from_noisy_or_missing_runs) {
  const auto found = conclude(rounds(100, 1, fast),
                              {{{"a", "a", {}}, {{60, 1, fast}, {150, 1, fast}, {110, 1, fast}}},
                               {{"b", "b", {}}, {{200, 1, fast}}}});
  EXPECT_EQ(found.changes[0].outcome, "unclear");
  EXPECT_EQ(found.changes[1].outcome, "failed");
  EXPECT_THAT(found.text, EndsWith("No change was shown to help."));
}

TEST(what_if, has_intervals_that_cover_the_truth_and_seldom_finds_a_gain_in_noise) {
  stats::random_source random(1, 0);
  const auto noisy = [&random] {
    std::vector<sample> all(5);
    for (sample& s : all)
      s = {100 + (5 * random.normal()), 1, {std::llround(1e7 * std::exp(0.2 * random.normal()))}};
    return all;
  };
  int covered = 0, gains = 0;
  for (int i = 0; i < 2000; ++i) {
    const auto found = conclude(noisy(), {{{"a", "a", {}}, noisy()}});
    const stored::effect& tps = found.changes[0].tps;
    covered += tps.low <= tps.before && tps.before <= tps.high ? 1 : 0;
    gains += found.best ? 1 : 0;
  }
  EXPECT_NEAR(covered, 1900, 30);
  EXPECT_LT(gains, 15);
}

}  // namespace
}  // namespace lockmark::what_if
