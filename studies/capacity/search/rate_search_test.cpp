#include "studies/capacity/search/rate_search.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <functional>
#include <random>
#include <vector>

#include "studies/capacity/measure/stepper.hpp"
#include "studies/capacity/testing/simulated_lock.hpp"

namespace lockmark::capacity {
namespace {

constexpr objective p99_in_20_ms{.quantile = 0.99, .limit_ns = 20'000'000};
constexpr search_limits two_minutes{.budget_s = 120, .step_s = 4, .longest_step_s = 60};

// A step with this share of independent late attempts.
probe_result late_by(const probe& step, double share) {
  const double attempts = std::ceil(step.rate_per_s * step.length_s);
  const double margin = 3 * std::sqrt((share + (1 / attempts)) / attempts);
  probe_result r;
  r.objectives.push_back({.allowed = 0.01,
                          .late = {.share = share,
                                   .low = share - margin,
                                   .high = share + margin,
                                   .attempts = std::llround(attempts),
                                   .worth = attempts}});
  return r;
}

probe_result overloaded_from(double limit_per_s, const probe& step) {
  probe_result r = late_by(step, step.rate_per_s < limit_per_s ? 0 : 0.6);
  r.overloaded = step.rate_per_s >= limit_per_s;
  return r;
}

probe_result stalled_for(double stall_s, const probe& step) {
  probe_result r = late_by(step, stall_s / step.length_s);
  r.objectives[0].late.worth = step.length_s / stall_s;
  r.objectives[0].stalls_s = {stall_s};
  return r;
}

struct scripted_search {
  explicit scripted_search(const std::function<probe_result(const probe&)>& result_of,
                           search_limits limits = two_minutes)
      : search({p99_in_20_ms}, 1000, limits) {
    while (const auto step = search.next()) {
      EXPECT_FALSE(search.conclusion().confirmed_per_s);
      steps.push_back(*step);
      search.tell(result_of(*step), step->length_s + 0.15);
    }
    end = search.conclusion();
    confirmed = end.confirmed_per_s.value_or(0);
    limit = end.limit.value_or(rate_interval{});
    EXPECT_LE(search.spent_s(), limits.budget_s);
  }
  explicit scripted_search(double limit_per_s, search_limits limits = two_minutes)
      : scripted_search([=](const probe& p) { return overloaded_from(limit_per_s, p); }, limits) {}

  double highest_per_s() const {
    return std::ranges::max(steps, {}, &probe::rate_per_s).rate_per_s;
  }

  rate_search search;
  std::vector<probe> steps;
  search_conclusion end;
  double confirmed = 0;
  rate_interval limit;
};

// The lock grants at most 33/s. Even at 50/s, its queue needs 2 s to grow to the latency limit.
TEST(rate_search, is_not_misled_by_steps_that_end_before_their_queue_has_grown) {
  constexpr objective p50_in_900_ms{.quantile = 0.5, .limit_ns = 900'000'000};
  constexpr lock_behavior slow{.constant_s = 0.03};
  int confirmed = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    rate_search search({p50_in_900_ms}, 30, {.budget_s = 30, .step_s = 4, .longest_step_s = 60});
    stepper steps(search, {p50_in_900_ms}, 1'000'000'000, [](const probed&, const observation&) {});
    simulated_lock(slow, seed).follow(steps);
    const search_conclusion end = search.conclusion();
    EXPECT_LT(end.limit.value_or(rate_interval{}).low, slow.most_per_s()) << seed;
    EXPECT_LT(end.confirmed_per_s.value_or(0), slow.most_per_s()) << seed;
    confirmed += end.confirmed_per_s ? 1 : 0;
  }
  EXPECT_GE(confirmed, 15);
}

TEST(rate_search, confirms_the_operating_share_of_a_sharp_limit_in_separated_blocks) {
  const scripted_search s(610);
  EXPECT_EQ(s.end.ending, search_ending::confirmed);
  EXPECT_NEAR(s.confirmed, operating_share * s.limit.estimate, 2);
  EXPECT_LE(s.confirmed, operating_share * s.limit.estimate);
  EXPECT_GT(s.limit.low, 0.9 * 610);
  EXPECT_LT(s.limit.low, 610);
  EXPECT_GT(s.limit.high, 610);
  EXPECT_LT(s.limit.high, 1.1 * 610);
  EXPECT_FALSE(s.end.blames_host);
  EXPECT_GE(std::ranges::count(s.steps, search_phase::confirm, &probe::phase), 4);
  const auto are_blocks = [](const probe& a, const probe& b) {
    return a.phase == search_phase::confirm && b.phase == search_phase::confirm;
  };
  EXPECT_EQ(std::ranges::adjacent_find(s.steps, are_blocks), s.steps.end());
}

TEST(rate_search, stops_raising_the_load_once_the_objective_is_broken) {
  EXPECT_LE(scripted_search(300).highest_per_s(), 400);
}

TEST(rate_search, descends_if_the_first_step_fails) {
  const scripted_search s(20);
  EXPECT_GT(s.confirmed, 12);
  EXPECT_LT(s.confirmed, 20);
}

TEST(rate_search, finds_a_limit_far_above_the_guess_with_a_short_budget) {
  const scripted_search s(3000, {.budget_s = 20, .step_s = 4, .longest_step_s = 60});
  EXPECT_NEAR(s.confirmed, operating_share * 3000, 300);
}

TEST(rate_search, finds_no_rate_quickly_if_every_attempt_is_late) {
  const scripted_search s([](const probe& p) { return late_by(p, 1); });
  EXPECT_EQ(s.end.ending, search_ending::no_rate);
  EXPECT_FALSE(s.end.limit);
  EXPECT_FALSE(s.end.blames_host);
  EXPECT_LT(s.search.spent_s(), 30);
}

TEST(rate_search, does_not_mistake_an_overload_at_every_step_for_a_floor) {
  EXPECT_NE(scripted_search(0.01).end.ending, search_ending::no_rate);
}

TEST(rate_search, finds_no_rate_if_the_floor_breaks_the_objective) {
  for (const bool disturbed : {false, true}) {
    const scripted_search s([=](const probe& p) {
      probe_result r = late_by(p, 0.03);
      r.disturbed = disturbed;
      return r;
    });
    EXPECT_EQ(s.end.ending, search_ending::no_rate);
    EXPECT_GT(s.end.floor.low, 0.01);
    EXPECT_GT(s.end.floor.high, 0.03);
    EXPECT_EQ(s.end.blames_host, disturbed);
  }
}

TEST(rate_search, reports_no_rate_that_fails_its_confirmation) {
  const scripted_search s([](const probe& p) {
    return overloaded_from(p.phase == search_phase::confirm ? 0 : 600, p);
  });
  EXPECT_FALSE(s.end.confirmed_per_s);
}

TEST(rate_search, retreats_after_a_failed_confirmation) {
  const scripted_search s([](const probe& p) {
    const bool is_too_fast = p.phase == search_phase::confirm && p.rate_per_s > 450;
    return is_too_fast ? late_by(p, 0.012) : overloaded_from(600, p);
  });
  EXPECT_EQ(s.end.ending, search_ending::confirmed);
  EXPECT_LT(s.confirmed, 450);
}

TEST(rate_search, does_not_trust_a_quiet_confirmation_after_a_long_stall) {
  for (const double stall_s : {0.05, 1.0}) {
    int step = 0;
    const scripted_search s([&](const probe& p) {
      return ++step == 2 ? stalled_for(stall_s, p) : overloaded_from(600, p);
    });
    EXPECT_EQ(s.end.ending, stall_s < 1 ? search_ending::confirmed : search_ending::unsteady);
    EXPECT_EQ(s.end.floor.high > 0.01, stall_s >= 1);
    EXPECT_TRUE(!s.end.limit || s.limit.high > 600);
  }
}

TEST(rate_search, does_not_confirm_blocks_that_pass_only_on_average) {
  double end_s = 0;
  const scripted_search s([&](const probe& p) {
    end_s += p.length_s + 0.15;
    return end_s > 119 ? late_by(p, 0.04) : overloaded_from(600, p);
  });
  EXPECT_GE(std::ranges::count(s.steps, search_phase::confirm, &probe::phase), 5);
  EXPECT_EQ(s.end.ending, search_ending::unsteady);
}

TEST(rate_search, keeps_a_block_that_the_host_disturbed) {
  int block = 0;
  const scripted_search s([&](const probe& p) {
    if (p.phase != search_phase::confirm || ++block > 1) return overloaded_from(600, p);
    probe_result r = late_by(p, 0.09);
    r.disturbed = true;
    return r;
  });
  EXPECT_EQ(s.end.ending, search_ending::unsteady);
  EXPECT_TRUE(s.end.blames_host);
}

TEST(rate_search, blames_the_host_for_a_limit_of_the_load_generator) {
  const scripted_search s([](const probe& p) {
    probe_result r = overloaded_from(600, p);
    r.disturbed = r.overloaded;
    return r;
  });
  EXPECT_NEAR(s.confirmed, operating_share * 600, 20);
  EXPECT_TRUE(s.end.blames_host);
}

TEST(rate_search, ends_if_nothing_fails) {
  const scripted_search s(HUGE_VAL);
  EXPECT_FALSE(s.end.limit);
  EXPECT_GE(s.confirmed, operating_share * 20'000);
}

TEST(rate_search, confirms_a_rate_that_is_enough_without_finding_the_limit) {
  search_limits limits = two_minutes;
  limits.enough_per_s = 333.3;
  const scripted_search easy(600, limits);
  EXPECT_EQ(easy.confirmed, 334);
  EXPECT_FALSE(easy.end.limit);
  EXPECT_LE(easy.highest_per_s(), 418);
  EXPECT_LT(easy.search.spent_s(), 60);
  const scripted_search tight(380, limits);
  EXPECT_NEAR(tight.confirmed, operating_share * 380, 15);
  EXPECT_TRUE(tight.end.limit);
}

TEST(rate_search, names_a_budget_that_has_enough_attempts) {
  const scripted_search s(12, {.budget_s = 30, .step_s = 4, .longest_step_s = 60});
  EXPECT_EQ(s.end.ending, search_ending::too_few_attempts);
  EXPECT_GT(s.end.attempts_needed, s.end.confirmation_attempts);
  const scripted_search longer(
      12, {.budget_s = s.end.needed_budget_s, .step_s = 4, .longest_step_s = 60});
  EXPECT_EQ(longer.end.ending, search_ending::confirmed);
  EXPECT_GE(longer.end.confirmation_attempts, longer.end.attempts_needed);
  EXPECT_EQ(longer.end.needed_budget_s, 0);
}

TEST(rate_search, is_limited_by_the_tightest_objective) {
  rate_search search({{.quantile = 0.9, .limit_ns = 5'000'000}, p99_in_20_ms}, 1000, two_minutes);
  while (const auto step = search.next()) {
    probe_result r = late_by(*step, 0.02);
    r.objectives[0].allowed = 0.1;
    const double share = std::min(0.9, 0.01 * std::pow(step->rate_per_s / 500, 8));
    r.objectives.push_back(late_by(*step, share).objectives[0]);
    search.tell(r, step->length_s);
  }
  EXPECT_NEAR(search.conclusion().confirmed_per_s.value_or(0), operating_share * 500, 20);
}

// A try-lock with 5 ms holds refuses 1 % of the requests at 2/s, which 25 s cannot confirm.
TEST(rate_search, claims_no_rate_from_too_few_attempts_if_refusals_are_the_limit) {
  for (unsigned seed = 0; seed < 10; ++seed) {
    std::mt19937 random{seed};
    rate_search search({{.quantile = 0.5, .limit_ns = 50'000'000}}, 100,
                       {.budget_s = 25, .step_s = 1, .longest_step_s = 10});
    while (const auto step = search.next()) {
      const double load = step->rate_per_s * 0.005;
      const auto attempts = static_cast<int>(std::ceil(step->rate_per_s * step->length_s));
      const int refused = std::binomial_distribution{attempts, load / (1 + load)}(random);
      probe_result r = late_by(*step, static_cast<double>(refused) / attempts);
      r.objectives[0].allowed = 0.5;
      r.granted_share = 1 - r.objectives[0].late.share;
      search.tell(r, step->length_s + 0.15);
    }
    EXPECT_FALSE(search.conclusion().confirmed_per_s) << seed;
    EXPECT_LT(search.conclusion().limit.value_or(rate_interval{}).low, 2 / 0.99) << seed;
  }
}

// By Erlang's loss formula, a try-lock refuses 1 % of the requests at a load of 0.0101 per key.
TEST(rate_search, finds_the_rate_at_which_a_try_lock_refuses_too_many) {
  int confirmed = 0;
  int too_high = 0;
  int missed = 0;
  for (std::uint64_t seed = 0; seed < 24; ++seed) {
    const objective goal{.quantile = seed % 2 == 0 ? 0.5 : 0.9, .limit_ns = 100'000'000};
    const lock_behavior lock{.constant_s = 0.02, .keys = 150U << (seed % 3), .wait_s = 1e-9};
    const double limit_per_s = 0.0101 * lock.most_per_s();
    rate_search search(
        {goal}, 10 * limit_per_s,
        {.budget_s = 45, .step_s = 4, .longest_step_s = 60, .expects_refusals = seed < 12});
    stepper steps(search, {goal}, 1'000'000'000, [](const probed&, const observation&) {});
    simulated_lock(lock, seed).follow(steps);
    const search_conclusion end = search.conclusion();
    confirmed += end.confirmed_per_s ? 1 : 0;
    too_high += end.confirmed_per_s > limit_per_s ? 1 : 0;
    missed += end.limit && (end.limit->low > limit_per_s || end.limit->high < limit_per_s) ? 1 : 0;
  }
  EXPECT_GE(confirmed, 12);
  EXPECT_LE(too_high, 1);
  EXPECT_LE(missed, 2);
}

}  // namespace
}  // namespace lockmark::capacity
