// The rate search on simulated locks whose true limit is known.
#include <gtest/gtest.h>

#include <cstdint>
#include <ostream>
#include <string>

#include "harness/capacity/stepper.hpp"
#include "harness/capacity/testing/simulated_lock.hpp"

namespace lockmark::capacity {
namespace {

constexpr int searches = 100;
// The search's constants were chosen with seeds below 1,000.
constexpr std::uint64_t first_seed = 500'000;

struct known_lock {
  lock_behavior behavior;
  const char* slo;
  double lowest_mean_share;  // of the true limit, for the reported rate
};

void PrintTo(const known_lock& lock, std::ostream* out) {  // NOLINT(readability-identifier-naming)
  *out << lock.behavior.name;
}

double true_limit(const lock_behavior& behavior, const objective& goal) {
  constexpr double attempts = 3e6;
  double low = behavior.most_per_s() / 50;
  double high = behavior.most_per_s() * 1.1;
  while (high / low > 1.001) {
    const double rate = std::sqrt(low * high);
    simulated_lock lock(behavior, 99);
    (lock.late_share(rate, attempts / rate, goal.limit_ns) > goal.allowed() ? high : low) = rate;
  }
  return low;
}

class rate_search_on : public testing::TestWithParam<known_lock> {};

TEST_P(rate_search_on, covers_the_true_limit_and_reports_a_rate_that_holds) {
  const lock_behavior& behavior = GetParam().behavior;
  const objective goal = *parse_objective(GetParam().slo);
  const double truth = true_limit(behavior, goal);
  int covered = 0;
  int held = 0;
  double low_share = 0;
  double high_share = 0;
  for (int i = 0; i < searches; ++i) {
    const std::uint64_t seed = first_seed + static_cast<std::uint64_t>(i);
    const double guess = behavior.most_per_s() * (0.7 + (0.004 * i));
    rate_search search({goal}, guess, {.budget_s = 120, .step_s = 4, .longest_step_s = 300});
    stepper steps(search, {goal}, std::llround(behavior.wait_s * 1e9),
                  [](const probed&, const observation&) {});
    EXPECT_LT(simulated_lock(behavior, seed).follow(steps), 150) << seed;
    const rate_interval found = search.found().value_or(rate_interval{});
    if (found.low == 0) continue;
    covered += found.low <= truth && truth <= found.high ? 1 : 0;
    held +=
        simulated_lock(behavior, seed + searches).late_share(0.9 * found.low, 60, goal.limit_ns) <=
                goal.allowed()
            ? 1
            : 0;
    low_share += found.low / truth / searches;
    high_share += found.high / truth / searches;
  }
  EXPECT_GE(covered, 95);
  EXPECT_GE(held, 92);
  EXPECT_GE(low_share, GetParam().lowest_mean_share);
  RecordProperty("true_limit_per_s", std::to_string(truth));
  RecordProperty("covered", covered);
  RecordProperty("held_for_a_minute", held);
  RecordProperty("mean_low_share", std::to_string(low_share));
  RecordProperty("mean_high_share", std::to_string(high_share));
}

const known_lock known_locks[] = {
    {.behavior = {.name = "constant_holds", .constant_s = 0.005},
     .slo = "p99<50ms",
     .lowest_mean_share = 0.85},
    {.behavior = {.name = "exponential_holds", .constant_s = 0.0003, .exponential_s = 0.005},
     .slo = "p99<20ms",
     .lowest_mean_share = 0.5},
    {.behavior = {.name = "polling", .constant_s = 0.0002, .exponential_s = 0.005, .polls = true},
     .slo = "p99<20ms",
     .lowest_mean_share = 0.35},
    {.behavior = {.name = "twenty_keys", .exponential_s = 0.005, .keys = 20},
     .slo = "p99<50ms",
     .lowest_mean_share = 0.85},
    {.behavior = {.name = "saturated_server", .exponential_s = 0.0002},
     .slo = "p99<20ms",
     .lowest_mean_share = 0.9},
    {.behavior = {.name = "long_limit", .constant_s = 0.002},
     .slo = "p90<900ms",
     .lowest_mean_share = 0.85},
};

INSTANTIATE_TEST_SUITE_P(locks, rate_search_on, testing::ValuesIn(known_locks),
                         [](const auto& lock) { return std::string(lock.param.behavior.name); });

}  // namespace
}  // namespace lockmark::capacity
