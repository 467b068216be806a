#include "harness/capacity/rate_search.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <vector>

#include "harness/capacity/step_meter.hpp"
#include "harness/measure/recorder.hpp"

namespace lockmark::capacity {
namespace {

constexpr objective p99_in_20_ms{.quantile = 0.99, .limit_ns = 20'000'000};

probe_result step_result(bool passes) {
  const share_bounds late =
      passes ? share_bounds{.share = 0, .low = 0, .high = 0.002, .attempts = 4000, .worth = 4000}
             : share_bounds{.share = 0.5, .low = 0.4, .high = 0.6, .attempts = 4000, .worth = 1000};
  probe_result r;
  r.objectives.push_back({.allowed = 0.01, .late = late});
  return r;
}

struct scripted_search {
  explicit scripted_search(const std::function<bool(const probe&)>& passes, double budget_s = 120)
      : search({p99_in_20_ms}, 1000, {.budget_s = budget_s, .step_s = 4, .longest_step_s = 60}) {
    while (const auto step = search.next()) {
      steps.push_back(*step);
      search.tell(step_result(passes(*step)), step->length_s);
    }
    found = search.found().value_or(rate_interval{});
  }

  rate_search search;
  std::vector<probe> steps;
  rate_interval found;
};

TEST(rate_search, confirms_a_rate_just_below_a_sharp_limit) {
  const scripted_search s([](const probe& p) { return p.rate_per_s < 610; });
  EXPECT_GT(s.found.low, 0.8 * 610);
  EXPECT_LT(s.found.low, 610);
  EXPECT_LT(s.found.high, 1.1 * 610);
  EXPECT_EQ(s.steps.back().phase, search_phase::confirm);
  EXPECT_LE(s.search.spent_s(), 120);
}

TEST(rate_search, stops_raising_the_load_once_the_objective_is_broken) {
  const scripted_search s([](const probe& p) { return p.rate_per_s < 300; });
  EXPECT_LT(std::ranges::max(s.steps, {}, &probe::rate_per_s).rate_per_s, 400);
}

TEST(rate_search, descends_if_the_first_step_fails) {
  const scripted_search s([](const probe& p) { return p.rate_per_s < 20; });
  EXPECT_GT(s.found.low, 12);
  EXPECT_LT(s.found.low, 20);
}

TEST(rate_search, finds_no_rate_if_every_step_fails) {
  const scripted_search s([](const probe&) { return false; });
  EXPECT_FALSE(s.search.found());
  EXPECT_LT(s.search.spent_s(), 60);
}

TEST(rate_search, reports_no_rate_that_fails_its_confirmation) {
  const scripted_search s(
      [](const probe& p) { return p.phase != search_phase::confirm && p.rate_per_s < 600; });
  EXPECT_FALSE(s.search.found());
  EXPECT_EQ(std::ranges::count(s.steps, search_phase::confirm, &probe::phase), 3);
}

TEST(rate_search, retreats_after_a_failed_confirmation) {
  const scripted_search s(
      [](const probe& p) { return p.rate_per_s < (p.phase == search_phase::confirm ? 520 : 600); });
  EXPECT_GT(s.found.low, 400);
  EXPECT_LT(s.found.low, 520);
}

TEST(rate_search, ends_if_nothing_fails) {
  const scripted_search s([](const probe&) { return true; });
  EXPECT_FALSE(s.search.anything_failed());
  EXPECT_GE(s.found.low, 20'000);
}

// A step of 1,000 attempts per second for 4 s, with this response time in ms at each second.
probe_result measured_step(const std::function<double(double at_s)>& response_ms) {
  step_meter meter({.rate_per_s = 1000, .length_s = 4}, 0,
                   {{.quantile = 0.9, .limit_ns = 900'000'000}}, 1'000'000'000);
  for (std::int64_t ms = 0; ms < 4000; ++ms) {
    const double took_ms = response_ms(static_cast<double>(ms) / 1000);
    meter.see({.due_ns = ms * 1'000'000, .took_ns = std::llround(took_ms * 1e6), .granted = true});
  }
  return meter.result(meter.observed());
}

TEST(step_meter, detects_a_growing_queue_before_it_reaches_the_limit) {
  const probe_result growing = measured_step([](double at_s) { return 1 + (100 * at_s); });
  EXPECT_EQ(growing.objectives[0].late.share, 0);
  EXPECT_EQ(judge(growing), outcome::fails);
}

TEST(step_meter, ignores_arrivals_that_the_pause_after_it_drops) {
  step_meter meter({.rate_per_s = 1000, .length_s = 4}, 0, {p99_in_20_ms}, 1'000'000'000);
  run::interval half_second;
  half_second.end_ns = 500'000'000;
  half_second.counts[run::counter::dropped] = 7;
  meter.see(half_second, 3'600'000'000);
  EXPECT_EQ(meter.observed().dropped, 0U);
  meter.see(half_second, 2'000'000'000);
  EXPECT_EQ(meter.observed().dropped, 7U);
}

TEST(step_meter, does_not_mistake_a_stall_or_a_slow_network_for_overload) {
  EXPECT_FALSE(measured_step([](double at_s) { return at_s > 3.7 ? 300 : 1; }).overloaded);
  EXPECT_FALSE(measured_step([](double) { return 400; }).overloaded);
}

}  // namespace
}  // namespace lockmark::capacity
