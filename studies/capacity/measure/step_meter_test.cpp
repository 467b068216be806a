#include "studies/capacity/measure/step_meter.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <vector>

#include "harness/measure/recorder.hpp"
#include "studies/capacity/measure/stepper.hpp"

namespace lockmark::capacity {
namespace {

constexpr objective p99_within_20_ms{.quantile = 0.99, .limit_ns = 20'000'000};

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

TEST(step_meter, ignores_a_few_arrivals_that_the_pause_drops_unless_it_dropped_others) {
  step_meter meter({.rate_per_s = 1000, .length_s = 4}, 0, {p99_within_20_ms}, 1'000'000'000);
  run::interval half_second;
  half_second.end_ns = 500'000'000;
  half_second.counts[run::counter::dropped] = 7;
  meter.see(half_second, 3'600'000'000);
  EXPECT_EQ(meter.observed().dropped, 0U);
  meter.see(half_second, 2'000'000'000);
  EXPECT_EQ(meter.observed().dropped, 14U);
}

// Two in five attempts begin. The others are still in the backlog when the step ends.
TEST(step_meter, counts_the_backlog_of_an_overloaded_step_as_failed) {
  step_meter meter({.rate_per_s = 500, .length_s = 4}, 0, {p99_within_20_ms}, 1'000'000'000);
  for (std::int64_t ms = 400; ms < 2000; ms += 2)
    meter.see({.due_ns = ms * 1'000'000, .took_ns = ms * 1'500'000, .granted = true});
  run::interval half_second;
  half_second.end_ns = 500'000'000;
  half_second.counts[run::counter::dropped] = 1200;
  meter.see(half_second, 4'000'000'000);
  const probe_result r = meter.result(meter.observed());
  EXPECT_EQ(r.dropped, 1200U);
  EXPECT_DOUBLE_EQ(r.granted_share, 0.4);
  EXPECT_EQ(r.objectives[0].late.attempts, 2000);
}

TEST(step_meter, keeps_the_load_until_its_attempts_are_decided_or_must_have_timed_out) {
  constexpr std::int64_t ms = 1'000'000;
  step_meter meter({.rate_per_s = 500, .length_s = 4}, 0, {p99_within_20_ms}, 1000 * ms);
  EXPECT_TRUE(meter.needs_load(3000 * ms, 3000 * ms));
  EXPECT_TRUE(meter.needs_load(4000 * ms, 3700 * ms));
  EXPECT_TRUE(meter.needs_load(4900 * ms, 3999 * ms));
  EXPECT_FALSE(meter.needs_load(4900 * ms, 4000 * ms));
  EXPECT_FALSE(meter.needs_load(5000 * ms, 3999 * ms));
}

TEST(step_meter, does_not_mistake_a_stall_or_a_slow_network_for_overload) {
  EXPECT_FALSE(measured_step([](double at_s) { return at_s > 3.7 ? 300 : 1; }).overloaded);
  EXPECT_FALSE(measured_step([](double) { return 400; }).overloaded);
}

// Half a second in which the load generator froze once.
run::interval frozen_for(std::int64_t freeze_ms) {
  run::interval half_second;
  half_second.end_ns = 500'000'000;
  for (std::int64_t ms = 0; ms < 500; ++ms)
    half_second[run::series::timer_lag].record(std::max<std::int64_t>(0, freeze_ms - ms) *
                                               1'000'000);
  return half_second;
}

// A step like measured_step() under p99<20ms, with a freeze of the load generator after 2 s.
step_meter noisy_step(std::int64_t freeze_ms,
                      const std::function<std::int64_t(std::int64_t)>& took_ms) {
  step_meter meter({.rate_per_s = 1000, .length_s = 4}, 0, {p99_within_20_ms}, 1'000'000'000);
  for (std::int64_t ms = 0; ms < 4000; ++ms) {
    meter.see({.due_ns = ms * 1'000'000, .took_ns = took_ms(ms) * 1'000'000, .granted = true});
    if (ms % 500 == 0) meter.see(frozen_for(ms == 2000 ? freeze_ms : 0), ms * 1'000'000);
  }
  return meter;
}

std::int64_t stalled_for_200_ms(std::int64_t ms) {
  return ms >= 2000 && ms < 2200 ? 2200 - ms : 1;
}

bool blames_noise(const step_meter& meter, double steal_share = 0) {
  return meter.result(meter.observed(), steal_share).disturbed;
}

TEST(step_meter, measures_stalls_but_not_queues) {
  const step_meter stalled = noisy_step(0, stalled_for_200_ms);
  const auto stalls_s = stalled.result(stalled.observed()).objectives[0].stalls_s;
  ASSERT_EQ(stalls_s.size(), 1U);
  EXPECT_NEAR(stalls_s[0], 0.18, 0.002);
  const step_meter queued = noisy_step(0, [](std::int64_t ms) { return ms / 10; });
  EXPECT_TRUE(queued.result(queued.observed()).objectives[0].stalls_s.empty());
}

TEST(step_meter, blames_the_host_for_a_stall_only_if_the_host_stalled) {
  const step_meter frozen = noisy_step(200, stalled_for_200_ms);
  EXPECT_TRUE(blames_noise(frozen));
  EXPECT_NEAR(frozen.noise().longest_lag_s, 0.2, 0.001);
  EXPECT_NEAR(frozen.noise().timer_lag_s, 0.16, 0.005);
  EXPECT_FALSE(blames_noise(noisy_step(0, stalled_for_200_ms)));
  EXPECT_FALSE(blames_noise(noisy_step(25, stalled_for_200_ms)));
  EXPECT_TRUE(blames_noise(noisy_step(0, stalled_for_200_ms), 0.05));
}

TEST(step_meter, does_not_blame_the_host_for_a_step_that_would_have_failed_anyway) {
  const auto overloaded = [](std::int64_t ms) { return ms / 5; };
  EXPECT_FALSE(blames_noise(noisy_step(100, overloaded)));
  EXPECT_FALSE(blames_noise(noisy_step(100, overloaded), 0.3));
  EXPECT_FALSE(blames_noise(noisy_step(100, [](std::int64_t) { return 30; })));
}

// The freeze ends the step early, and its interval arrives 400 ms later.
TEST(stepper, waits_for_the_lag_of_a_failed_step_and_reports_cpu_steal) {
  rate_search search({p99_within_20_ms}, 10'000,
                     {.budget_s = 120, .step_s = 4, .longest_step_s = 60});
  std::vector<probed> steps;
  run::host_sample host;
  host.steal_ticks = host.total_ticks = 0;
  stepper pacer(
      search, {p99_within_20_ms}, 1'000'000'000,
      [&steps](const probed& step, const observation&) { steps.push_back(step); },
      [&host] { return host; });
  for (std::int64_t ms = 0; steps.empty(); ++ms) {
    const std::int64_t now_ns = ms * 1'000'000;
    if (ms == 500) pacer.see(frozen_for(0), 0);
    if (ms == 1200) pacer.see(frozen_for(300), 500'000'000);
    if (pacer.rate(now_ns, true).value_or(0) > 0) {
      const std::int64_t took_ms = ms >= 500 ? 800 - ms : 1;
      pacer.see({.due_ns = now_ns, .took_ns = took_ms * 1'000'000, .granted = true});
    }
    host.steal_ticks = 1;
    host.total_ticks = 100;
  }
  EXPECT_TRUE(steps[0].harness_to_blame);
  EXPECT_NEAR(steps[0].noise.longest_lag_s, 0.3, 0.001);
  EXPECT_DOUBLE_EQ(steps[0].noise.steal_share.value_or(0), 0.01);
}

}  // namespace
}  // namespace lockmark::capacity
