// The rate search on simulated locks whose true limit is known. Each test prints its row of the
// tables in results/capacity/README.md.
#include <fmt/core.h>
#include <gtest/gtest.h>
#include <malloc.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <map>
#include <ostream>
#include <string>
#include <vector>

#include "studies/capacity/measure/stepper.hpp"
#include "studies/capacity/testing/simulated_lock.hpp"

namespace lockmark::capacity {
namespace {

// The search's constants were chosen with seeds below 1,000.
constexpr std::uint64_t first_seed = 700'000;

struct known_lock {
  lock_behavior behavior;
  const char* slo = "p99<20ms";
  double budget_s = 120;
  double guess_factor = 1;
  bool has_known_ceiling = false;  // as if the holds alone occupied the key
  double wanted_per_s = 0;
  int searches = 100;
  double lowest_median_share = 0;  // of the true limit, for the planned rate
  double most_confirmed = 0.05;    // share of the searches, if no rate meets the objective
  double fewest_refused = 0;       // share of the searches that end with `no_rate`

  objective goal() const { return *parse_objective(slo); }
  std::string name() const { return fmt::format("{}_{}s", behavior.name, budget_s); }
};

void PrintTo(const known_lock& lock, std::ostream* out) {  // NOLINT(readability-identifier-naming)
  *out << lock.name();
}

// A stall is one event however many attempts it delays, so a lock with stalls needs more time.
double true_limit(const known_lock& lock) {
  static std::map<std::string, double> known;
  const lock_behavior& behavior = lock.behavior;
  double& low = known[fmt::format("{} {}", behavior.name, lock.slo)];
  if (low > 0) return low;
  low = behavior.most_per_s() / 20;
  double high = behavior.most_per_s() * 1.1;
  while (high / low > 1.004) {
    const double rate = std::sqrt(low * high);
    const double length_s = std::max(1e6 / rate, 600 * behavior.stalls.every_s);
    // Short runs are enough to get close.
    const double share =
        simulated_lock(behavior, 99)
            .late_share(rate, high / low > 1.5 ? length_s / 4 : length_s, lock.goal().limit_ns);
    (share > lock.goal().allowed() ? high : low) = rate;
  }
  low = std::sqrt(low * high);
  return low;
}

search_conclusion search_on(const known_lock& lock, int number) {
  // Otherwise the histograms of each step are mapped again, which takes a third of the time.
  mallopt(M_MMAP_THRESHOLD, 1 << 24);  // NOLINT(concurrency-mt-unsafe)
  mallopt(M_TRIM_THRESHOLD, 1 << 28);  // NOLINT(concurrency-mt-unsafe)
  const double guess =
      lock.guess_factor * lock.behavior.most_per_s() * (0.7 + (0.04 * (number % 10)));
  search_limits limits{.budget_s = lock.budget_s, .step_s = 4, .longest_step_s = 300};
  limits.wanted_per_s = lock.wanted_per_s;
  if (lock.has_known_ceiling) limits.ceiling_per_s = lock.behavior.most_per_s();
  rate_search search({lock.goal()}, guess, limits);
  stepper steps(search, {lock.goal()}, std::llround(lock.behavior.wait_s * 1e9),
                [](const probed&, const observation&) {});
  const std::uint64_t seed = first_seed + static_cast<std::uint64_t>(number);
  EXPECT_LT(simulated_lock(lock.behavior, seed).follow(steps), 1.1 * lock.budget_s) << seed;
  return search.conclusion();
}

bool holds_for_a_minute(const known_lock& lock, double rate_per_s, int number) {
  simulated_lock again(lock.behavior, (2 * first_seed) + static_cast<std::uint64_t>(number));
  return again.late_share(rate_per_s, 60, lock.goal().limit_ns) <= lock.goal().allowed();
}

class rate_search_on : public testing::TestWithParam<known_lock> {};

TEST_P(rate_search_on, covers_the_true_limit_and_plans_below_it) {
  const known_lock& lock = GetParam();
  const int searches = lock.searches;
  const double truth = true_limit(lock);
  int intervals = 0, covered = 0, confirmed = 0, above = 0, held = 0;
  std::vector<double> planned(static_cast<std::size_t>(searches));
  for (int i = 0; i < searches; ++i) {
    const search_conclusion end = search_on(lock, i);
    EXPECT_NE(end.ending, search_ending::no_rate) << i;
    const double rate = end.confirmed_per_s.value_or(0);
    planned[static_cast<std::size_t>(i)] = rate / truth;
    confirmed += rate > 0 ? 1 : 0;
    above += rate >= truth ? 1 : 0;
    held += rate > 0 && holds_for_a_minute(lock, rate, i) ? 1 : 0;
    if (!end.limit) continue;
    ++intervals;
    covered += end.limit->low <= truth && truth <= end.limit->high ? 1 : 0;
    EXPECT_LE(rate, operating_share * end.limit->estimate) << i;
  }
  std::ranges::sort(planned);
  const double median = (planned[(planned.size() / 2) - 1] + planned[planned.size() / 2]) / 2;
  // The tolerance is two standard errors.
  EXPECT_GE(covered, (0.95 * intervals) - (2 * std::sqrt(0.95 * 0.05 * intervals)));
  EXPECT_GE(intervals, 0.75 * searches);
  EXPECT_LE(above, 0.05 * searches);
  EXPECT_GE(median, lock.lowest_median_share);
  fmt::print("| `{}` | {} | {} s | {} | {:.4g}/s | {} of {} | {} | {} | {:.2f} | {} of {} |\n",
             lock.behavior.name, lock.slo, lock.budget_s, searches, truth, covered, intervals,
             confirmed, above, median, held, confirmed);
}

constexpr lock_behavior stalling(const char* name, stall_behavior stalls) {
  return {.name = name, .exponential_s = 0.001, .stalls = stalls};
}

constexpr lock_behavior exponential_holds{
    .name = "exponential_holds", .constant_s = 0.0003, .exponential_s = 0.005};
constexpr lock_behavior polling{
    .name = "polling", .constant_s = 0.0002, .exponential_s = 0.005, .polls = true};
constexpr lock_behavior twenty_keys{.name = "twenty_keys", .exponential_s = 0.005, .keys = 20};
constexpr lock_behavior saturated_server{.name = "saturated_server", .exponential_s = 0.0002};
constexpr lock_behavior cpu_quota{.name = "cpu_quota", .exponential_s = 0.0002, .quota = 0.2};

const known_lock known_locks[] = {
    {.behavior = {.name = "constant_holds", .constant_s = 0.005},
     .slo = "p99<50ms",
     .searches = 60,
     .lowest_median_share = 0.75},
    {.behavior = exponential_holds, .searches = 200, .lowest_median_share = 0.6},
    {.behavior = polling, .searches = 400, .lowest_median_share = 0.6},
    {.behavior = twenty_keys, .slo = "p99<50ms", .searches = 40, .lowest_median_share = 0.75},
    {.behavior = saturated_server, .searches = 40, .lowest_median_share = 0.75},
    {.behavior = {.name = "long_limit", .constant_s = 0.002},
     .slo = "p90<900ms",
     .searches = 60,
     .lowest_median_share = 0.75},
    {.behavior = {.name = "long_holds", .constant_s = 0.03},
     .slo = "p90<900ms",
     .budget_s = 30,
     .has_known_ceiling = true,
     .lowest_median_share = 0.6},
    {.behavior = {.name = "slow_handoffs", .constant_s = 0.03},
     .slo = "p90<900ms",
     .budget_s = 30,
     .lowest_median_share = 0.6},
    {.behavior = stalling("steady_stalls", {.every_s = 3, .length_s = 0.025}),
     .lowest_median_share = 0.5},
    {.behavior = stalling("drifting_stalls", {.every_s = 5, .length_s = 0.03, .drift = 0.9}),
     .lowest_median_share = 0.4},
    {.behavior = stalling("clustered_stalls", {.every_s = 20, .length_s = 0.03, .cluster = 5}),
     .searches = 60},
    {.behavior = cpu_quota, .budget_s = 40, .guess_factor = 10, .lowest_median_share = 0.75},
    {.behavior = twenty_keys, .slo = "p99<50ms", .budget_s = 20, .lowest_median_share = 0.7},
    {.behavior = saturated_server,
     .budget_s = 20,
     .guess_factor = 0.33,
     .lowest_median_share = 0.7},
};

const auto name_of_lock = [](const auto& lock) { return lock.param.name(); };
INSTANTIATE_TEST_SUITE_P(locks, rate_search_on, testing::ValuesIn(known_locks), name_of_lock);

class rate_search_without_a_limit : public testing::TestWithParam<known_lock> {};

TEST_P(rate_search_without_a_limit, seldom_confirms_a_rate) {
  const known_lock& lock = GetParam();
  const double floor =
      simulated_lock(lock.behavior, 99).late_share(2, 200'000, lock.goal().limit_ns);
  ASSERT_GT(floor, lock.goal().allowed());
  const int searches = lock.searches;
  std::map<search_ending, int> endings;
  for (int i = 0; i < searches; ++i) ++endings[search_on(lock, i).ending];
  EXPECT_LE(endings[search_ending::confirmed], lock.most_confirmed * searches);
  EXPECT_GE(endings[search_ending::no_rate], lock.fewest_refused * searches);
  fmt::print("| `{}` | {:.1f}% | {} s | {} | {} | {} | {} | {} |\n", lock.behavior.name,
             100 * floor, lock.budget_s, searches, endings[search_ending::confirmed],
             endings[search_ending::no_rate], endings[search_ending::unsteady],
             endings[search_ending::too_few_attempts]);
}

const known_lock hopeless_locks[] = {
    {.behavior = stalling("50ms_every_2s", {.every_s = 2, .length_s = 0.05}), .searches = 60},
    {.behavior = stalling("50ms_every_second", {.every_s = 1, .length_s = 0.05}),
     .searches = 60,
     .fewest_refused = 0.4},
    {.behavior = stalling("200ms_every_12s", {.every_s = 12, .length_s = 0.2}), .searches = 60},
    {.behavior = stalling("100ms_drifting", {.every_s = 4, .length_s = 0.1, .drift = 0.9}),
     .searches = 60},
    {.behavior = stalling("50ms_clustered", {.every_s = 7, .length_s = 0.05, .cluster = 5}),
     .searches = 60},
    {.behavior = stalling("1s_every_32s", {.every_s = 32, .length_s = 1})},
    // A sixth of these searches meet no stall at all, so no method can do better than that.
    {.behavior = stalling("1s_every_64s", {.every_s = 64, .length_s = 1}),
     .searches = 60,
     .most_confirmed = 0.25},
    {.behavior = stalling("1s_every_64s", {.every_s = 64, .length_s = 1}),
     .budget_s = 300,
     .searches = 40},
    {.behavior = stalling("100ms_every_4s", {.every_s = 4, .length_s = 0.1}), .budget_s = 40},
    {.behavior = stalling("50ms_every_2s", {.every_s = 2, .length_s = 0.05}), .budget_s = 20},
    {.behavior = {.name = "slow_key_50ms_every_2s",
                  .constant_s = 0.0003,
                  .exponential_s = 0.005,
                  .stalls = {.every_s = 2, .length_s = 0.05}}},
    {.behavior = {.name = "slow_network", .exponential_s = 0.001, .latency_s = 0.03},
     .fewest_refused = 1},
};

INSTANTIATE_TEST_SUITE_P(locks, rate_search_without_a_limit, testing::ValuesIn(hopeless_locks),
                         name_of_lock);

// The share of searches that confirm at least the wanted rate.
double share_of_yes(known_lock lock, double wanted_per_s) {
  lock.wanted_per_s = wanted_per_s;
  int yes = 0;
  for (int i = 0; i < lock.searches; ++i)
    yes += search_on(lock, i).confirmed_per_s >= wanted_per_s ? 1 : 0;
  fmt::print("| `{}` | {:.3g}/s | {} of {} |\n", lock.name(), wanted_per_s, yes, lock.searches);
  return static_cast<double>(yes) / lock.searches;
}

TEST(rate_search_for_a_wanted_rate, confirms_it_only_well_below_the_limit) {
  for (const known_lock& lock : {known_locks[0], known_locks[1], known_locks[8]}) {
    EXPECT_GE(share_of_yes(lock, 0.4 * true_limit(lock)), 0.75);
    EXPECT_LE(share_of_yes(lock, 1.02 * true_limit(lock)), 0.05);
  }
}

TEST(rate_search_for_a_wanted_rate, is_not_misled_by_a_quiet_start) {
  for (const known_lock& lock : {hopeless_locks[0], hopeless_locks[2], hopeless_locks[5]}) {
    EXPECT_LE(share_of_yes(lock, 100), lock.most_confirmed);
  }
}

TEST(rate_search_budget, confirms_a_rate_with_the_budget_that_it_asked_for) {
  constexpr int searches = 80;
  for (const lock_behavior& behavior : {exponential_holds, polling}) {
    int asked = 0, confirmed = 0;
    for (int i = 0; i < searches / 2; ++i) {
      const search_conclusion end = search_on({.behavior = behavior, .budget_s = 20}, i);
      if (end.ending != search_ending::too_few_attempts) continue;
      ++asked;
      const known_lock longer{.behavior = behavior, .budget_s = end.needed_budget_s};
      confirmed += search_on(longer, searches - i).confirmed_per_s ? 1 : 0;
    }
    EXPECT_GE(asked, searches / 4);
    EXPECT_GE(confirmed, 0.85 * asked);
    fmt::print("| `{}` | {} of {} |\n", behavior.name, confirmed, asked);
  }
}

}  // namespace
}  // namespace lockmark::capacity
