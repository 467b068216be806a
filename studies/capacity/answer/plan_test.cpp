#include "studies/capacity/answer/plan.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>

#include "harness/base/stats/random.hpp"
#include "harness/job/key_load.hpp"
#include "harness/job/operations.hpp"
#include "studies/capacity/answer/advice.hpp"
#include "studies/capacity/answer/answer.hpp"
#include "studies/capacity/testing/made_up_findings.hpp"

namespace lockmark::capacity {
namespace {

constexpr const char* shard_line = "shards of the lock";
constexpr const char* server_line = "servers like this one";

TEST(capacity_plan, derives_servers_from_the_confirmed_rate) {
  findings f = question(200'000, "uniform(1000000)", "5ms", "p99<20ms");
  f.search = search_with_limit(f, 2900 / operating_share);
  EXPECT_EQ(planned(f, server_line)["servers"], 69);
  EXPECT_EQ(planned(f, shard_line)["shards"], 1);
}

TEST(capacity_plan, advises_only_shards_for_a_key_limit) {
  findings f = question(20'000, "hotspot(1000000, 5, 10%)", "30ms");
  f.search = search_with_limit(f, 1000);
  EXPECT_EQ(planned(f, shard_line)["shards"], 25);
  EXPECT_EQ(planned(f, shard_line)["split_keys"], 5);
  EXPECT_EQ(planned(f, server_line)["is_upper_bound"], true);
  f.server_search = search_with_limit(f, 30'000);
  EXPECT_EQ(planned(f, server_line)["servers"], 1);
  // Three tries for each grant double the commands.
  f.search.confirming.front().tries_per_grant = 3;
  EXPECT_EQ(planned(f, server_line)["servers"], 2);
}

TEST(capacity_plan, does_not_mistake_failed_attempts_for_long_waits) {
  findings f = question(100, "uniform(1000000)", "1ms", "p99<20ms");
  f.search = search_with_limit(f, 200);
  stats::histogram granted;
  granted.record(5'000'000, 9960);
  stats::failed_times timeouts;
  timeouts.record(1'000'000'000, false, 40);
  const stats::attempts all{.granted = granted, .censored = 40, .failed = &timeouts};
  f.search.confirming.resize(1);
  f.search.confirming.front().quantiles =
      stats::estimate_quantiles(all, {}, std::vector{0.99, 0.999}, 1);
  EXPECT_NEAR(planned(f, "wait timeout")["wait_s"].get<double>(), 0.02, 1e-9);
}

TEST(capacity_plan, has_a_lease_that_covers_the_pause_and_shows_its_cost) {
  findings f = question(100, "uniform(10)", "30ms");
  f.search = search_with_limit(f, 200);
  const double lease_s = planned(f, "lease")["lease_s"];
  EXPECT_GT(lease_s, 5.03);
  EXPECT_LT(lease_s, 5.5);
  EXPECT_GE(planned(f, "lease")["lease_renewed_every_third_s"].get<double>() * 2 / 3, 5);
  const auto crash = planned(f, "key blocked after a crash");
  EXPECT_DOUBLE_EQ(crash["blocked_s"].get<double>(), lease_s);
  EXPECT_NEAR(crash["queued_requests"].get<double>(), 10 * lease_s, 1e-6);
  EXPECT_NEAR(crash["waiting_at_once"].get<double>(), 10, 1e-6);

  f.pause_s = 20;
  f.what.leased = false;
  f.what.session_bound = f.what.shares_session = true;
  EXPECT_TRUE(planned(f, "lease")["lease_s"].is_null());
  EXPECT_GE(planned(f, "lease")["session_timeout_s"].get<double>(), 30);
  EXPECT_EQ(planned(f, "key blocked after a crash")["blocked_s"],
            planned(f, "lease")["session_timeout_s"]);
  f.what.shares_session = false;
  EXPECT_TRUE(planned(f, "key blocked after a crash")["blocked_s"].is_null());
}

TEST(try_lock_plan, has_no_queue_and_enough_shards_to_avoid_refusals) {
  const findings waits = question(50, "one", "5ms", "p50<50ms");
  config::job job = config::parse_job(waits.job, "test");
  job.retry.kind = config::retry_policy::shape::none;
  subject what = waits.what;
  what.polls = true;
  settings s;
  s.objectives = waits.objectives;
  s.wanted_per_s = waits.wanted_per_s;
  const findings tries = first_findings(what, job, s);
  EXPECT_EQ(planned(tries, "key blocked after a crash")["waiting_at_once"], 0);
  EXPECT_EQ(size_deployment(waits, 50).shards, 1U);
  EXPECT_GE(size_deployment(tries, 50).shards, 25U);
}

// A system whose true limits for keys and for the server are known.
struct random_system {
  findings found;
  double key_limit_per_s = 0;
  double server_limit_per_s = 0;

  explicit random_system(std::uint64_t seed) {
    stats::random_source random(seed);
    const auto between = [&random](double low, double high) {
      return low * std::pow(high / low, random.uniform01());
    };
    const auto keys = std::llround(between(20, 1e7));
    const std::vector<std::string> choices{
        "one", "unique", fmt::format("uniform({})", keys),
        fmt::format("zipf({}, {:.2f})", keys, between(0.5, 1.5)),
        fmt::format("hotspot({}, {:.0f}, {:.2f}%)", keys, between(1, 10), between(0.1, 90))};
    const std::string hold = fmt::format("{:.0f}us", between(10, 100'000));
    const double wanted = between(1, 1e6);
    found = question(wanted, choices[seed % choices.size()],
                     seed % 2 == 0 ? hold : "exponential(" + hold + ")");
    found.pause_s = between(0.1, 60);
    key_limit_per_s = between(0.7, 1) * capacity::key_limit_per_s(found.demand);
    server_limit_per_s = between(100, 100'000);
    found.search = search_with_limit(found, std::min(key_limit_per_s, server_limit_per_s));
    if (keys_may_limit(found) && wanted > found.search.confirmed_per_s()) {
      found.server_search = search_with_limit(found, server_limit_per_s);
    }
  }
};

void expect_a_plan_that_fits(const random_system& system) {
  constexpr double rounding = 1 + 1e-6;
  const findings& f = system.found;
  const double wanted = f.wanted_per_s.value_or(0);
  const auto shards = planned(f, shard_line);
  const auto servers = planned(f, server_line);
  const double parts = shards["shards"];
  const double machines = servers["servers"].is_null() ? 0 : servers["servers"].get<double>();
  ASSERT_GT(machines, 0);
  // No server and no key is planned above its confirmed rate, or above its true limit.
  EXPECT_LE(wanted / machines, servers["confirmed_server_per_s"].get<double>() * rounding);
  EXPECT_LE(wanted / machines, operating_share * system.server_limit_per_s * rounding);
  EXPECT_LE(shards["key_per_s"].get<double>(), system.server_limit_per_s);
  if (shards["measured"] == true) {
    EXPECT_LE(shards["key_per_s"].get<double>(),
              shards["confirmed_key_per_s"].get<double>() * rounding);
  }
  EXPECT_LE(wanted / parts, 1.15 * system.key_limit_per_s);
  EXPECT_LT(f.demand.utilization(wanted / parts), 1);
  // Neither remedy is advised for the other limit.
  if (wanted <= operating_share * system.server_limit_per_s) {
    EXPECT_EQ(machines, 1);
  }
  if (wanted <= operating_share * system.key_limit_per_s &&
      wanted * f.demand.hottest_share() <= operating_share * system.server_limit_per_s) {
    EXPECT_EQ(parts, 1);
  }
  const verdict said = answer_to(f).value_or(answer{}).is;
  EXPECT_EQ(said == verdict::yes, parts == 1 && machines == 1);
  if (said == verdict::no) {
    EXPECT_GT(wanted, std::min(system.key_limit_per_s, system.server_limit_per_s));
  }
  EXPECT_GT(planned(f, "lease")["lease_s"].get<double>(), f.pause_s + f.demand.mean_hold_s);
  EXPECT_GE(planned(f, "connections")["connections_high"].get<double>(),
            wanted * f.demand.mean_hold_s);
  if (const auto headroom = planned(f, "distance from the edge"); !headroom.is_null()) {
    EXPECT_GE(headroom["growth_factor_low"].get<double>(), 1);
  }
}

// The search ends below both true limits, because of the load generator, the clients or the budget.
TEST(capacity_plan, never_gives_an_upper_bound_that_is_too_low) {
  int bounds = 0;
  for (std::uint64_t seed = 0; seed < 600; ++seed) {
    random_system system(seed);
    findings& f = system.found;
    const double reached = 0.05 + (0.9 * stats::random_source(seed, 1).uniform01());
    f.server_search.reset();
    f.search =
        search_with_limit(f, reached * std::min(system.key_limit_per_s, system.server_limit_per_s));
    search_conclusion ending = f.search.conclusion.value_or(search_conclusion{});
    ending.blames_host = seed % 3 == 0;
    if (seed % 3 == 1) ending.limit.reset();
    if (seed % 3 == 2) f.search.saturated.clients = 0;
    f.search.conclusion = ending;
    const auto servers = planned(f, server_line);
    if (servers["servers"].is_null() || servers["servers"] == 1) continue;
    ++bounds;
    EXPECT_EQ(servers["is_upper_bound"], true) << seed;
    EXPECT_GE(servers["servers"].get<double>() * system.server_limit_per_s, f.wanted_per_s) << seed;
  }
  EXPECT_GT(bounds, 200);
}

TEST(capacity_plan, counts_clusters_and_says_whether_the_number_is_measured) {
  findings f = question(300'000, "uniform(1000000)", "1ms");
  f.search = search_with_limit(f, 50'000);
  const auto fix = [&f] { return answer_to(f).value_or(answer{}).fix; };
  EXPECT_EQ(fix(), "Divide the keys among about 8 independent servers like this one.");
  f.what.is_cluster = true;
  f.search.saturated.limit = run::resource::load_generator;
  EXPECT_THAT(fix(), testing::StartsWith("It takes at most 8 independent clusters like this one, "
                                         "because one sustained 40,000/s. Measure on a quieter"));
}

// The hottest key of the job that tests the split is as busy as the plan says, and never less so.
TEST(capacity_plan, tests_a_split_with_the_planned_load_on_each_key) {
  int splits = 0;
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    const findings f = random_system(seed).found;
    const deployment d = size_deployment(f, f.wanted_per_s.value_or(0));
    config::job job = config::parse_job(f.job, "test");
    const testable_advice advice = advice_to_test(f, d, job);
    if (advice.changes.empty()) continue;
    ++splits;
    for (const std::string& setting : advice.changes.front().settings)
      config::apply_set(job, setting);
    double hottest_per_s = 0;
    for (const config::operation& o : config::operations_of(job))
      hottest_per_s =
          std::max(hottest_per_s, advice.rate_per_s * o.share * config::share_of_key(o.keys, 0));
    EXPECT_GE(hottest_per_s, 0.95 * d.hottest_key_per_s / static_cast<double>(d.shards)) << seed;
    EXPECT_LE(advice.rate_per_s, 1.1 * d.server_per_s) << seed;
  }
  EXPECT_GT(splits, 50);
}

TEST(capacity_plan, keeps_its_invariants_for_random_systems) {
  for (std::uint64_t seed = 0; seed < 600 && !HasFailure(); ++seed) {
    const random_system system(seed);
    SCOPED_TRACE(fmt::format("seed {}: {}/s, {}; keys allow {}/s and the server {}/s", seed,
                             system.found.wanted_per_s.value_or(0), system.found.workload,
                             system.key_limit_per_s, system.server_limit_per_s));
    expect_a_plan_that_fits(system);
  }
}

}  // namespace
}  // namespace lockmark::capacity
