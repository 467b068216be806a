// The demand on the keys, and the limits that follow from it.
#include "studies/capacity/model/key_demand.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <string>

#include "harness/job/trace/spool.hpp"
#include "studies/capacity/model/key_limit.hpp"
#include "studies/capacity/testing/made_up_findings.hpp"
#include "studies/capacity/testing/simulated_lock.hpp"

namespace lockmark::capacity {
namespace {

key_demand demand_on(const char* keys, const char* hold, const char* slo = "p99<100ms") {
  return question(1, keys, hold, slo).demand;
}

TEST(key_demand, of_five_hot_products) {
  const key_demand demand = demand_on("hotspot(1000000, 5, 10%)", "30ms");
  EXPECT_NEAR(demand.utilization(20'000), 12, 1e-9);
  EXPECT_TRUE(find_overload(demand, 20'000));
  EXPECT_TRUE(find_overload(demand, 1'670));
  EXPECT_FALSE(find_overload(demand, 1'660));
  EXPECT_EQ(busy_keys(demand, 20'000), 5U);
  // Without any queuing, 12 parts or 2.5 ms would just do.
  EXPECT_GE(fitting_split(demand, 20'000), 16U);
  EXPECT_LE(fitting_split(demand, 20'000), 30U);
  EXPECT_GT(fitting_hold_s(demand, 20'000), 0.0015);
  EXPECT_LT(fitting_hold_s(demand, 20'000), 0.002);
}

TEST(key_demand, follows_the_distribution) {
  double harmonic = 0;
  for (int i = 1; i <= 100'000; ++i) harmonic += std::pow(i, -0.99);
  EXPECT_NEAR(demand_on("zipf(100000, 0.99)", "1ms").hottest_share() * harmonic, 1, 0.001);
  EXPECT_DOUBLE_EQ(demand_on("uniform(20)", "uniform(1ms, 3ms)").utilization(1000), 0.1);
  // The keys that are called hot can be the cold ones.
  EXPECT_DOUBLE_EQ(demand_on("hotspot(10, 8, 20%)", "1ms").hottest_share(), 0.4);
  for (const char* keys : {"own", "unique"}) {
    EXPECT_FALSE(find_overload(demand_on(keys, "1s"), 1e9)) << keys;
    EXPECT_EQ(fitting_split(demand_on(keys, "1s"), 1e9), 1U) << keys;
  }
  EXPECT_EQ(fitting_split(demand_on("uniform(1000000)", "5ms", "p99<20ms"), 200'000), 1U);
}

TEST(key_demand, allows_one_request_in_a_hundred_to_give_up) {
  key_demand demand = demand_on("one", "10ms", "p50<20ms");
  const double patient_per_s = key_limit_per_s(demand);
  demand.patience_s = 0.03;
  EXPECT_LT(key_limit_per_s(demand), 0.7 * patient_per_s);
  // Erlang B tables give these loads for a loss of 1 %.
  demand.patience_s = 0;
  EXPECT_NEAR(key_limit_per_s(demand) * 0.01, 0.0101, 0.0001);
  demand.holders = 10;
  EXPECT_NEAR(key_limit_per_s(demand) * 0.01, 4.46, 0.01);
}

TEST(key_demand, allows_for_several_holders) {
  config::job job = config::default_job();
  job.hold.first = std::chrono::milliseconds{10};
  const std::vector<objective> goal{*parse_objective("p99<5ms")};
  EXPECT_FALSE(find_overload(demand_of(job, 4, goal), 390));
  EXPECT_TRUE(find_overload(demand_of(job, 4, goal), 410));
  EXPECT_FALSE(find_overload(demand_of(job, 0, goal), 1e9));
}

// The proof must never reject a rate that an ideal lock sustains, and the advice must work on one.
TEST(key_demand, agrees_with_a_simulated_lock) {
  for (const bool is_constant : {true, false}) {
    for (const char* slo : {"p99<3ms", "p99<20ms", "p90<10ms"}) {
      const key_demand demand = demand_on("one", is_constant ? "5ms" : "exponential(5ms)", slo);
      const objective goal = demand.objectives.front();
      const auto late_at = [&](double per_s) {
        simulated_lock lock(
            {.constant_s = is_constant ? 0.005 : 0, .exponential_s = is_constant ? 0 : 0.005}, 7);
        return lock.late_share(per_s, 40'000 / per_s, goal.limit_ns);
      };
      double rejected = 1;
      while (!find_overload(demand, rejected)) rejected *= 1.02;
      EXPECT_GT(late_at(rejected), goal.allowed()) << slo << " " << is_constant;
      const auto parts = static_cast<double>(fitting_split(demand, 1000));
      EXPECT_LT(late_at(1000 / parts), goal.allowed()) << slo << " " << is_constant;
    }
  }
}

TEST(key_demand, gives_advice_that_works_for_heavy_tailed_holds) {
  for (const double sigma : {1.0, 1.5, 2.0}) {
    const auto late_share = [sigma](double per_s, double mean_hold_s) {
      constexpr int requests = 400'000;
      stats::random_source random(7);
      double wait_s = 0;
      double late = 0;
      for (int i = 0; i < requests; ++i) {
        late += wait_s > 1 ? 1 : 0;
        const double hold_s = mean_hold_s * random.lognormal(-sigma * sigma / 2, sigma);
        wait_s = std::max(0.0, wait_s + hold_s - random.exponential(1 / per_s));
      }
      return late / requests;
    };
    const std::string hold = fmt::format("lognormal(5ms, {})", sigma);
    const key_demand demand = demand_on("one", hold.c_str(), "p99<1s");
    for (const double per_s : {8.0, 200.0}) {
      const auto parts = static_cast<double>(fitting_split(demand, per_s));
      EXPECT_LT(late_share(per_s / parts, demand.mean_hold_s), 0.01) << sigma << " " << per_s;
      EXPECT_LT(late_share(per_s, fitting_hold_s(demand, per_s)), 0.01) << sigma << " " << per_s;
    }
  }
}

// The key with the most requests is not the one that is held the longest.
TEST(key_demand, of_a_trace_counts_each_key_with_its_own_holds) {
  trace::spool_writer spool;
  for (std::int64_t i = 0; i < 2000; ++i) {
    const bool is_slow = i % 10 == 0;
    spool.append({.time_ns = i * 10'000'000,
                  .key = is_slow ? 7U : 3U,
                  .hold_us = i == 1999 ? 9'000'000U
                             : is_slow ? 200'000U
                                       : 1000U});
  }
  spool.finish(false);
  trace::summary summary;
  summary.rows = 2000;
  summary.mean_hold = std::chrono::milliseconds{25};
  summary.hottest = {{.name = "fast", .number = 3, .requests = 1800},
                     {.name = "slow", .number = 7, .requests = 200}};
  config::job job = config::default_job();
  job.trace_to = std::chrono::seconds{10};
  const key_demand demand =
      demand_of_trace(job, spool.path(), summary, 1, {*parse_objective("p99<1s")});
  EXPECT_EQ(demand.hottest_name, "slow");
  EXPECT_NEAR(demand.utilization(100), 2, 1e-6);
  EXPECT_DOUBLE_EQ(demand.longest_hold_s, 9);
  EXPECT_FALSE(find_overload(demand, 45));
}

// On average, the key is held for a third of the time. In a burst, it gets twice what it can serve.
TEST(key_demand, of_a_trace_includes_its_bursts) {
  trace::spool_writer spool;
  trace::summary summary;
  for (std::int64_t ms = 0; ms < 30'000; ms += ms < 27'000 ? 70 : 5, ++summary.rows) {
    spool.append({.time_ns = ms * 1'000'000, .key = 1, .hold_us = 10'000});
  }
  spool.finish(false);
  summary.mean_hold = std::chrono::milliseconds{10};
  const key_demand demand = demand_of_trace(config::default_job(), spool.path(), summary, 1,
                                            {*parse_objective("p90<200ms")});
  const double recorded_per_s = static_cast<double>(summary.rows) / 30;
  EXPECT_NEAR(demand.utilization(recorded_per_s), 0.33, 0.01);
  EXPECT_TRUE(find_overload(demand, recorded_per_s));
  EXPECT_FALSE(find_overload(demand, recorded_per_s / 2));
  EXPECT_NEAR(key_limit_per_s(demand) / recorded_per_s, 0.52, 0.02);
  EXPECT_EQ(fitting_split(demand, recorded_per_s), 3U);
}

}  // namespace
}  // namespace lockmark::capacity
