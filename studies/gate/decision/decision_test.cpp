// One metric: the direction of its differences, what pairs can and cannot show, and their order.
#include "studies/gate/decision/decision.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <set>
#include <vector>

#include "studies/gate/decision/session.hpp"

namespace lockmark::gate {
namespace {

using testing::ElementsAre;

TEST(gate_direction, is_turned_where_more_is_better) {
  metric throughput{"throughput"};
  throughput.higher_is_better = true;
  EXPECT_GT(worsening(throughput, 100, 80), 0);
  EXPECT_LT(worsening({"p50"}, 100, 80), 0);
}

TEST(gate_counters, are_worse_beyond_what_is_tolerated) {
  metric commands{"commands_per_acquire"};
  commands.exact = true;
  commands.tolerated = 0.005;
  EXPECT_TRUE(exactly_worse(commands, worsening(commands, 2, 3)));
  EXPECT_FALSE(exactly_worse(commands, worsening(commands, 2, 2.001)));
  EXPECT_FALSE(exactly_worse(commands, worsening(commands, 3, 2)));
}

// Ten differences as evenly spread as a normal distribution: its quantiles.
std::vector<double> ten_around(double middle, double spread) {
  std::vector<double> all;
  for (const double q : {0.131, 0.402, 0.702, 1.071, 1.656}) {
    all.push_back(middle + spread * q);
    all.push_back(middle - spread * q);
  }
  return all;
}

std::vector<difference> measured(const std::vector<double>& values) {
  std::vector<difference> all;
  all.reserve(values.size());
  for (const double value : values) all.push_back({value});
  return all;
}

assessment assessed(const metric& m, const std::vector<double>& differences) {
  return assess(m, sequential_test(measured(differences)), false);
}

TEST(gate_blind_spot, counts_spread_and_tolerance) {
  metric m{"p50"};
  m.tolerated = 0;
  const double narrow = assessed(m, ten_around(0, 0.02)).blind_spot;
  EXPECT_GT(narrow, 0.01);
  EXPECT_GT(assessed(m, ten_around(0, 0.1)).blind_spot, 3 * narrow);
  m.tolerated = 0.20;
  EXPECT_NEAR(assessed(m, ten_around(0, 0.02)).blind_spot, 1.2 * (1 + narrow) - 1, 1e-4);
}

TEST(gate_blind_spot, is_ruled_out_for_a_metric_that_passes) {
  const metric m{"p50"};
  for (const double effect : {-0.05, 0.0, 0.04, 0.06, 0.2}) {
    const sequential_test test(measured(ten_around(effect, 0.03)));
    EXPECT_EQ(is_acceptable(m, test, false), effect < 0.05) << effect;
    const assessment a = assess(m, test, false);
    EXPECT_EQ(a.most <= a.blind_spot, effect < 0.05) << effect;
  }
}

// Bounds enclose the effect, and one pair gives no bound.
TEST(gate_bounds, are_as_wide_as_the_pairs_are_few) {
  const std::vector<double> ten{0.10, 0.11, 0.12, 0.09, 0.13, 0.08, 0.10, 0.12, 0.11, 0.10};
  const assessment a = assessed({"p50"}, ten);
  EXPECT_THAT(a.least, testing::AllOf(testing::Gt(0.05), testing::Lt(a.effect)));
  EXPECT_GT(a.most, a.effect);
  const assessment one = assessed({"p50"}, {0.1});
  EXPECT_LE(one.least, -1);
  EXPECT_TRUE(std::isinf(one.blind_spot));
}

// A pair in which the candidate takes so much longer in every metric.
pair one_pair(std::size_t metrics, double effect = 0) {
  return {{std::vector<double>(metrics, 100), {}},
          {std::vector<double>(metrics, 100 * (1 + effect)), {}}};
}

const value_doubt timed_out{.may_be_worse = true, .why = "timed out"};
const value_doubt generator_limited{.may_be_better = true, .why = "was limited"};

// Every pair has the same effect and the same doubts.
conclusion with_doubts(double effect, const value_doubt& baseline, const value_doubt& candidate) {
  session of({{"acquire_p99"}});
  while (of.wants_more()) {
    pair p = one_pair(1, effect);
    p.baseline.doubts = {baseline};
    p.candidate.doubts = {candidate};
    of.add(p);
  }
  return of.conclude();
}

TEST(gate_bounds, that_are_already_worse_are_a_regression) {
  const conclusion c = with_doubts(2, {}, timed_out);
  EXPECT_EQ(c.how, decision::regression);
  EXPECT_LE(c.pairs, 10U);
  EXPECT_THAT(c.reasons, ElementsAre("acquire_p99: at least 3.0 times slower"));
  EXPECT_EQ(with_doubts(2, generator_limited, {}).how, decision::regression);
}

TEST(gate_bounds, that_are_already_better_pass) {
  EXPECT_EQ(with_doubts(-0.5, timed_out, {}).how, decision::pass);
  EXPECT_EQ(with_doubts(0, {}, generator_limited).how, decision::pass);
}

TEST(gate_bounds, that_point_the_other_way_prove_nothing) {
  EXPECT_EQ(with_doubts(0, {}, timed_out).how, decision::inconclusive);
  EXPECT_EQ(with_doubts(0, generator_limited, {}).how, decision::inconclusive);
  EXPECT_EQ(with_doubts(2, timed_out, {}).how, decision::inconclusive);
  EXPECT_EQ(with_doubts(2, {}, generator_limited).how, decision::inconclusive);
}

TEST(gate_bounds, on_both_sides_end_the_session_early) {
  const conclusion c = with_doubts(0, timed_out, timed_out);
  EXPECT_EQ(c.how, decision::inconclusive);
  EXPECT_EQ(c.pairs, 5U);
  EXPECT_THAT(c.reasons, ElementsAre("acquire_p99: candidate run 1 timed out"));
}

TEST(gate_bounds, in_one_pair_only_delay_the_verdict) {
  session of({{"acquire_p99"}});
  while (of.wants_more()) {
    pair p = one_pair(1);
    if (of.pairs() == 3) p.candidate.doubts = {timed_out};
    of.add(p);
  }
  EXPECT_EQ(of.conclude().how, decision::pass);
  EXPECT_GT(of.pairs(), first_rounds);
}

TEST(gate_order, is_a_fair_coin_and_repeatable) {
  std::set<std::string> all;
  std::ptrdiff_t baseline_first = 0;
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    const std::string order = order_of_sides(seed, most_pairs);
    EXPECT_EQ(order, order_of_sides(seed, most_pairs));
    baseline_first += std::ranges::count(order, 'b');
    all.insert(order);
  }
  EXPECT_EQ(all.size(), 100U);
  EXPECT_NEAR(static_cast<double>(baseline_first), 50.0 * most_pairs, 120);
  EXPECT_TRUE(order_of_sides(7, most_pairs).starts_with(order_of_sides(7, 12)));
}

// The second run of each pair is a fifth slower, whichever side it is.
TEST(gate_order, keeps_the_place_in_a_pair_from_causing_an_alarm) {
  int alarms = 0;
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    const std::string order = order_of_sides(seed, most_pairs);
    session of({{"acquire_p50"}});
    while (of.wants_more()) of.add(one_pair(1, order[of.pairs()] == 'b' ? 0.2 : 1 / 1.2 - 1));
    alarms += of.conclude().how == decision::regression ? 1 : 0;
  }
  EXPECT_LE(alarms, 2);
}

}  // namespace
}  // namespace lockmark::gate
