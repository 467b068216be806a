// The promises of the gate, on thousands of simulated sessions: how often it alarms without a
// difference, and how often it passes one of the size that it calls detectable.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "studies/gate/testing/simulated_session.hpp"

namespace lockmark::gate {
namespace {

constexpr int many = 2'000;
constexpr int allowed = many * 3 / 1'000;  // 0.3 %
constexpr int twentieth(int sessions) {
  return sessions / 20;
}

constexpr double spreads[] = {0.05, 0.10, 0.20, 0.30};

// With the spread of a pair's difference: independent, with a drift of a half over the session, and
// with runs that resemble the run before.
std::vector<noise> kinds_of_noise(double spread) {
  return {{.spread = spread},
          {.spread = spread, .drift = 0.5},
          {.spread = spread, .correlation = 0.3},
          {.spread = spread, .drift = 0.5, .correlation = 0.3}};
}

// R18: at most 0.3 % of sessions, over all metrics together.
TEST(gate_alarms, are_rare_without_a_difference) {
  for (const double spread : spreads) {
    for (const noise& n : kinds_of_noise(spread)) {
      EXPECT_LE((simulation{n}).count(decision::regression, many, 11), allowed)
          << spread << " " << n.drift << " " << n.correlation;
    }
  }
}

TEST(gate_alarms, are_rare_with_outliers_and_with_noise_that_all_metrics_share) {
  for (const noise& n : {noise{.spread = 0.05, .outliers = true}, normal(0.10), normal(0.20)}) {
    EXPECT_LE((simulation{n, 1}).count(decision::regression, many, 12), allowed);
  }
}

// The promise does not depend on the tolerances: it holds with none at all.
TEST(gate_alarms, are_rare_even_if_nothing_is_tolerated) {
  for (const noise& n : kinds_of_noise(0.10)) {
    simulation strict{n};
    for (metric& m : strict.metrics) m.tolerated = m.exact ? m.tolerated : 0;
    EXPECT_LE(strict.count(decision::regression, many), allowed);
  }
}

double middle(std::vector<double> values) {
  std::ranges::nth_element(values, values.begin() + static_cast<long>(values.size() / 2));
  return values[values.size() / 2];
}

// What sessions without a difference print as detectable passes in at most 5 %, and is not printed
// by a session that passes it more often than that.
TEST(gate_blind_spot, passes_in_one_session_of_twenty) {
  for (const double spread : {0.03, 0.05, 0.10, 0.20, 0.30}) {
    for (const noise& n : {normal(spread), kinds_of_noise(spread).back()}) {
      SCOPED_TRACE(testing::Message() << spread << " " << n.drift << " " << n.correlation);
      std::vector<double> printed;
      for (const conclusion& c : (simulation{n}).sessions(many / 8, 21)) {
        printed.push_back(c.metrics[0].shown.blind_spot);
      }
      const double size = middle(printed);
      int passed = 0, promised = 0;
      for (const conclusion& c : (simulation{n, 0, {size}}).sessions(many / 2, 22)) {
        if (c.metrics[0].how != decision::pass) continue;
        ++passed;
        promised += c.metrics[0].shown.blind_spot <= size ? 1 : 0;
      }
      EXPECT_LE(passed, twentieth(many / 2)) << size;
      EXPECT_LE(promised, twentieth(many / 2)) << size;
    }
  }
}

// Strong autocorrelation breaks a test that assumes independent pairs, but not a randomized one.
TEST(gate_alarms, are_rare_with_strong_autocorrelation_and_no_tolerance) {
  for (const double correlation : {0.6, 0.9}) {
    simulation strict{{.spread = 0.2, .drift = 1, .correlation = correlation}};
    strict.metrics = {{.name = "acquire_p50", .tolerated = 0}};
    const int alarms = strict.count(decision::regression, 5 * many, 13);
    RecordProperty(fmt::format("alarms_at_{}", correlation), alarms);
    EXPECT_LE(alarms, 5 * allowed) << correlation;
  }
}

// In a noisy session, a fifth more is either found or left open, but hardly ever passed.
TEST(gate_power, does_not_pass_a_fifth_more_in_heavy_noise) {
  simulation s{normal(0.20), 0, {0.20}};
  s.metrics = {{"acquire_p50"}};
  EXPECT_GE(s.count(decision::regression, many / 2, 5), many / 2 * 3 / 4);
  EXPECT_LE(s.count(decision::pass, many / 2, 5), twentieth(many / 2) / 2);
}

// One metric alone is a fifth worse; the others are unchanged.
TEST(gate_power, finds_a_fifth_more_in_nearly_every_session) {
  for (const noise& n : kinds_of_noise(0.10)) {
    EXPECT_GE((simulation{n, 0, {0.20}}).count(decision::regression, many / 4),
              many / 4 * 98 / 100);
  }
}

TEST(gate_power, does_not_mind_what_is_tolerated) {
  EXPECT_LE((simulation{normal(0.03), 0, {0.02}}).count(decision::regression, many / 4), 1);
}

// A session too noisy to have seen a regression must not pass.
TEST(gate_power, says_when_it_could_not_have_seen_anything) {
  const simulation noisy{normal(1.0)};
  EXPECT_GE(noisy.count(decision::inconclusive, many / 4), many / 4 * 99 / 100);
  EXPECT_EQ(noisy.count(decision::pass, many / 4), 0);
}

// Blocks of 200 ms, of 1 s, and long ones that each have their own process.
constexpr double block_lengths[] = {0.2, 1, 2.5};

void record_verdicts(const std::string& name, const std::vector<conclusion>& all) {
  const auto count = [&all](decision d) { return std::ranges::count(all, d, &conclusion::how); };
  fmt::print("{}: {} PASS, {} INCONCLUSIVE, {} REGRESSION\n", name, count(decision::pass),
             count(decision::inconclusive), count(decision::regression));
}

// Some blocks of the candidate have ten times the p99 and half the throughput.
TEST(gate_intermittent, slowdown_rarely_passes_and_never_with_a_false_promise) {
  constexpr int sessions = 1'000;
  for (const double seconds : block_lengths) {
    for (const double share : {0.1, 0.2}) {
      simulation s = whole_gate(0.05, seconds);
      s.slow_share = share;
      const std::vector<conclusion> all = s.sessions(sessions, 41);
      const std::string name = fmt::format("{} of blocks of {} s", share, seconds);
      record_verdicts(name, all);
      int passed = 0, promised = 0;
      for (const conclusion& c : all) {
        if (c.how != decision::pass) continue;
        ++passed;
        promised += c.metrics.back().missed.value_or(rarity{}).share_of_blocks <= share ? 1 : 0;
      }
      if (share == 0.2 || seconds < 1) {
        EXPECT_LE(passed, twentieth(sessions)) << name;
      }
      EXPECT_LE(promised, twentieth(sessions)) << name;
    }
  }
}

TEST(gate_alarms, are_rare_if_processes_with_the_same_code_differ_lastingly) {
  for (const double seconds : block_lengths) {
    for (const double lasting : {0.03, 0.05}) {
      simulation s = whole_gate(0.03, seconds);
      s.lasting = lasting;
      const std::vector<conclusion> all = s.sessions(many, 42);
      record_verdicts(fmt::format("lasting {} with blocks of {} s", lasting, seconds), all);
      EXPECT_LE(std::ranges::count(all, decision::regression, &conclusion::how), allowed);
      EXPECT_GE(std::ranges::count(all, decision::pass, &conclusion::how), many * 9 / 10);
    }
  }
  simulation stored = whole_gate(0.03, 1);
  stored.lasting = 0.05;
  stored.stored = least_stored;
  EXPECT_LE(stored.count(decision::regression, many / 2, 43), allowed / 2);
}

// Half of the blocks or processes is the worst case for a test that stops early.
TEST(gate_alarms, are_rare_with_bursts_that_slow_one_side_tenfold) {
  for (const double seconds : {0.2, 2.5}) {
    for (const double share : {0.1, 0.5}) {
      for (double simulation::* kind :
           {&simulation::burst_share, &simulation::lasting_burst_share}) {
        simulation s = whole_gate(0.05, seconds);
        s.lasting = 0.05;
        s.*kind = share;
        const std::vector<conclusion> all = s.sessions(many / 2, 44);
        record_verdicts(
            fmt::format("bursts in {} of the {}, blocks of {} s", share,
                        kind == &simulation::burst_share ? "blocks" : "processes", seconds),
            all);
        EXPECT_LE(std::ranges::count(all, decision::regression, &conclusion::how), allowed / 2);
      }
    }
  }
}

TEST(gate_intermittent, slowdown_rarely_passes_a_quick_gate) {
  constexpr int sessions = 1'000;
  simulation s = whole_gate(0.05, 0.2);
  s.is_quick = true;
  s.slow_share = 0.12;
  const std::vector<conclusion> all = s.sessions(sessions, 45);
  record_verdicts("0.12 of blocks with --quick", all);
  EXPECT_LE(std::ranges::count(all, decision::pass, &conclusion::how), twentieth(sessions));
}

TEST(gate_power, passes_equal_sides_on_a_machine_that_stalls) {
  simulation s = whole_gate(0.18, 0.2);
  std::erase_if(s.metrics, [](const metric& m) { return m.name == "success_rate"; });
  s.stall_share = 0.15;
  EXPECT_GE(s.count(decision::pass, many / 4), many / 4 * 95 / 100);
}

// Ten stored runs bring their own spread: no more alarms, and what is printed is found.
TEST(gate_stored, keeps_both_promises_from_ten_runs_on) {
  for (const double spread : {0.05, 0.10}) {
    simulation s{.of = normal(spread), .stored = least_stored};
    EXPECT_LE(s.count(decision::regression, many / 4, 31), std::max(2, many * 3 / 4'000));
    std::vector<double> printed;
    for (const conclusion& c : s.sessions(many / 8, 32)) {
      printed.push_back(c.metrics[0].shown.blind_spot);
    }
    s.effects = {middle(printed)};
    int passed = 0;
    for (const conclusion& c : s.sessions(many / 4, 33)) {
      passed += c.metrics[0].how == decision::pass ? 1 : 0;
    }
    EXPECT_LE(passed, twentieth(many / 4)) << spread << " " << s.effects[0];
  }
}

}  // namespace
}  // namespace lockmark::gate
