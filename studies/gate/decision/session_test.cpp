// Whole sessions of the gate, simulated: when they end, what they decide, and what they say. How
// often they err is in session_simulation_test.cpp.
#include "studies/gate/decision/session.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "studies/gate/testing/simulated_session.hpp"

namespace lockmark::gate {
namespace {

using stats::random_source;
using testing::Contains;
using testing::HasSubstr;
using testing::IsEmpty;

// With a spread of 0.19, ten pairs are rarely enough.
TEST(gate_power, takes_more_pairs_where_these_will_tell) {
  random_source random(3);
  simulation s{normal(0.19)};
  s.metrics = {{"acquire_p50"}};
  int longer = 0, passed = 0;
  for (int i = 0; i < 200; ++i) {
    const conclusion c = s.run(random);
    if (c.pairs == first_rounds) continue;
    ++longer;
    passed += c.how == decision::pass ? 1 : 0;
  }
  EXPECT_GE(longer, 80);
  EXPECT_GE(passed, longer * 8 / 10);  // the new pairs may turn out to have a larger spread
}

TEST(gate_power, stops_as_soon_as_it_knows) {
  random_source random(1);
  simulation s{normal(0.02)};
  EXPECT_EQ(s.run(random).pairs, first_rounds);
  s.effects = {0.20};
  const conclusion c = s.run(random);
  EXPECT_EQ(c.how, decision::regression);
  EXPECT_LE(c.pairs, 13U);
}

simulation worse_in(const std::string& name, double effect) {
  simulation s = whole_gate(0.05, 0.2);
  for (const metric& m : s.metrics) s.effects.push_back(m.name == name ? effect : 0);
  return s;
}

const finding& finding_of(const conclusion& c, const std::string& name) {
  return *std::ranges::find(c.metrics, name, [](const finding& f) { return f.of.name; });
}

TEST(gate_large_effect, of_the_throughput_needs_three_rounds_and_leaves_other_metrics_open) {
  random_source random(1);
  const conclusion c = worse_in("throughput", 99).run(random);
  EXPECT_EQ(c.how, decision::regression);
  EXPECT_EQ(c.rounds, 3U);
  EXPECT_EQ(c.pairs, 5U);
  EXPECT_EQ(finding_of(c, "total_throughput").how, decision::regression);
  EXPECT_THAT(c.notes, Contains(HasSubstr("stopped early, because TPS was at least")));
  EXPECT_TRUE(finding_of(c, "acquire_p50").is_cut_short);
  EXPECT_EQ(finding_of(c, "acquire_p50").why,
            "not decided, because the gate stopped early, after 5 pairs");
}

TEST(gate_large_effect, of_a_percentile_or_within_reach_of_noise_needs_five_rounds) {
  random_source random(1);
  for (const simulation& s : {worse_in("acquire_p50", 99), worse_in("throughput", 9)}) {
    const conclusion c = s.run(random);
    EXPECT_EQ(c.how, decision::regression);
    EXPECT_EQ(c.rounds, 5U);
  }
}

TEST(gate_large_effect, respects_the_tolerance) {
  random_source random(1);
  simulation s{normal(0.02), 0, {3}};
  s.metrics = {{.name = "acquire_p50", .tolerated = 4}};
  EXPECT_EQ(s.run(random).how, decision::pass);
}

TEST(gate_large_effect, cannot_rest_on_a_bound_or_on_few_stored_runs) {
  random_source random(1);
  simulation s = worse_in("throughput", 99);
  session of(s.metrics);
  for (int i = 0; i < 8; ++i) {
    pair p = s.one_pair(random);
    p.candidate.doubts.assign(s.metrics.size(), {.may_be_better = true, .why = "was limited"});
    of.add(p);
    of.end_round();
  }
  EXPECT_TRUE(of.wants_more());
  s.stored = least_stored - 1;
  EXPECT_EQ(s.run(random).how, decision::warning);
  s.stored = least_stored;
  EXPECT_EQ(s.run(random).pairs, 5U);
}

TEST(gate_power, waits_for_a_slow_block_of_the_candidate_but_not_for_a_fast_one_of_the_baseline) {
  const auto pairs_with = [](block pair::* side, double factor) {
    random_source random(1);
    simulation s = whole_gate(0.01, 0.2);
    std::erase_if(s.metrics, [](const metric& m) { return typical_name(m.name) != "throughput"; });
    session of(s.metrics);
    while (of.wants_more()) {
      pair p = s.one_pair(random);
      for (double& value : (p.*side).values) value *= of.pairs() == 5 ? factor : 1;
      of.add(p);
    }
    return of.pairs();
  };
  EXPECT_EQ(pairs_with(&pair::baseline, 2), 40U);
  EXPECT_EQ(pairs_with(&pair::candidate, 0.5), 80U);
}

TEST(gate_power, takes_fewer_pairs_if_it_should_be_quick) {
  random_source random(1);
  simulation s = whole_gate(0.01, 0.2);
  EXPECT_EQ(s.run(random).pairs, 40U);
  s.is_quick = true;
  const conclusion c = s.run(random);
  EXPECT_EQ(c.how, decision::pass);
  EXPECT_EQ(c.pairs, 30U);
}

// A small regression is not passed merely because it is smaller than the detectable size.
TEST(gate_power, finds_a_tenth_more_on_a_quiet_machine) {
  EXPECT_EQ((simulation{normal(0.02), 0, {0.10}}).count(decision::regression, 100), 100);
}

TEST(gate_power, passes_what_has_become_better) {
  const simulation better{normal(0.05), 0, {-0.20, -0.20, -0.20, -0.20, -0.20}};
  EXPECT_EQ(better.count(decision::pass, 200), 200);
}

// R19: one more command per acquire, in one pair.
TEST(gate_counters, end_the_session_at_once) {
  random_source random(1);
  const simulation s{normal(1.0), 0, {0, 0, 0, 0, 0, 0.5}};
  const conclusion c = s.run(random);
  EXPECT_EQ(c.how, decision::regression);
  EXPECT_EQ(c.pairs, 1U);
  EXPECT_THAT(c.reasons,
              Contains(HasSubstr("commands_per_acquire: 150 commands per lock, up from 100")));
}

TEST(gate_counters, alone_need_no_other_pair) {
  random_source random(1);
  simulation s;
  std::erase_if(s.metrics, [](const metric& m) { return !m.exact; });
  const conclusion c = s.run(random);
  EXPECT_EQ(c.how, decision::pass);
  EXPECT_EQ(c.pairs, 1U);
}

TEST(gate_violations, are_a_regression_in_one_pair) {
  random_source random(1);
  const simulation s;
  session of(s.metrics);
  pair p = s.one_pair(random);
  p.candidate.violations = 2;
  of.add(p);
  EXPECT_FALSE(of.wants_more());
  EXPECT_EQ(of.conclude().how, decision::regression);
}

// A broken old lock is not the new one's fault, but must be reported.
TEST(gate_violations, of_the_baseline_are_told) {
  random_source random(1);
  const simulation s;
  session of(s.metrics);
  while (of.wants_more()) {
    pair p = s.one_pair(random);
    p.baseline.violations = 1;
    of.add(p);
  }
  EXPECT_EQ(of.conclude().how, decision::pass);
  EXPECT_THAT(of.conclude().notes, Contains(HasSubstr(std::to_string(of.pairs()) + " violations")));
}

// R20: only the control is slower with the candidate.
TEST(gate_control, that_differs_makes_it_inconclusive) {
  simulation s{normal(0.03)};
  s.control_effect = -0.10;
  EXPECT_EQ(s.count(decision::inconclusive, 100), 100);
  s.effects = {0.5, 0.5, 0.5};
  EXPECT_EQ(s.count(decision::inconclusive, 100), 100);  // never a divisor, never an excuse
  s.effects = {0, 0, 0, 0, 0, 0.5};
  EXPECT_EQ(s.count(decision::regression, 100), 100);  // counts do not depend on the machine
}

TEST(gate_control, of_a_slower_executable_excuses_nothing) {
  stats::random_source random(1);
  simulation s{normal(0.03), 0, {0.5}};
  s.control_effect = -0.5;
  session of(s.metrics);
  of.distrust_control();
  while (of.wants_more()) of.add(s.one_pair(random));
  EXPECT_EQ(of.conclude().how, decision::regression);
  EXPECT_THAT(of.conclude().notes, Contains(HasSubstr("runs its own control")));
}

TEST(gate_control, that_differs_a_little_does_not_matter) {
  simulation s{normal(0.03)};
  s.control_effect = 0.02;
  EXPECT_EQ(s.count(decision::inconclusive, 100), 0);
}

TEST(gate_stored, fails_a_timing_from_ten_runs_on_and_warns_before) {
  random_source random(1);
  simulation s{normal(0.05), 0, {1.0}};
  s.stored = 10;
  EXPECT_EQ(s.run(random).how, decision::regression);
  s.stored = 9;
  const conclusion few = s.run(random);
  EXPECT_EQ(few.how, decision::warning);
  EXPECT_EQ(few.stored, 9U);
  EXPECT_THAT(few.reasons, Contains(HasSubstr("acquire_p50: worse by")));
  s.effects = {};
  EXPECT_EQ(s.run(random).how, decision::pass);
}

// One run may be off by anything.
TEST(gate_stored, neither_blames_nor_clears_by_one_run) {
  random_source random(1);
  for (const double effect : {0.0, 9.0}) {
    simulation s{normal(0.05), 0, {effect}};
    s.stored = 1;
    const conclusion c = s.run(random);
    EXPECT_EQ(c.how, decision::inconclusive);
    EXPECT_THAT(
        c.reasons,
        Contains(HasSubstr("acquire_p50, acquire_p99, throughput, success_rate, handoff_p50: the "
                           "baseline's variation cannot be estimated from 1 stored run")));
  }
}

// A count is compared with the worst of the stored ones, and one run decides.
TEST(gate_stored, fails_a_count_by_one_run) {
  random_source random(1);
  for (const std::size_t stored : {1, 12}) {
    simulation s{normal(1.0), 0, {0, 0, 0, 0, 0, 0.5}};
    s.stored = stored;
    const conclusion c = s.run(random);
    EXPECT_EQ(c.how, decision::regression);
    EXPECT_EQ(c.pairs, 1U);
  }
}

TEST(gate_session, that_is_spoiled_is_inconclusive) {
  random_source random(1);
  const simulation s;
  session of(s.metrics);
  for (int i = 0; i < 4; ++i) of.add(s.one_pair(random));
  of.spoil("interrupted after 4 pairs");
  EXPECT_FALSE(of.wants_more());
  EXPECT_EQ(of.conclude().how, decision::inconclusive);
  EXPECT_THAT(of.conclude().reasons, Contains("interrupted after 4 pairs"));
}

TEST(gate_session, of_which_nothing_came_has_no_metrics) {
  session of(known_metrics(true));
  of.spoil("interrupted");
  EXPECT_THAT(of.conclude().metrics, IsEmpty());
  EXPECT_EQ(of.conclude().how, decision::inconclusive);
}

}  // namespace
}  // namespace lockmark::gate
