#include "harness/measure/host/validity.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/measure/host/host.hpp"

namespace lockmark::run {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::Field;
using testing::HasSubstr;
using testing::IsEmpty;

// A run in which nothing is wrong.
self_measurement clean(bool closed_loop) {
  self_measurement m;
  m.closed_loop = closed_loop;
  m.reported_p99_ns = 10'000'000;
  m.reported_p50_ns = 4'000'000;
  m.pipe_p50_ns = 100'000;
  m.pipe_p99_ns = 900'000;
  m.timer_lag_p99_ns = 100'000;
  m.hiccup_p999_ns = 500'000;
  m.offered_per_s = closed_loop ? 0 : 1000;
  m.achieved_per_s = closed_loop ? 0 : 998;
  m.busiest_worker = 0.5;
  m.process_cpu = 0.3;
  m.steal = 0.001;
  return m;
}

TEST(validity, a_clean_run_is_valid_and_no_bound) {
  for (const bool closed : {true, false}) {
    const validity v = judge(clean(closed));
    EXPECT_TRUE(v.valid);
    EXPECT_FALSE(v.bound);
    EXPECT_FALSE(v.saturated);
    EXPECT_THAT(v.reasons, IsEmpty());
  }
}

// The reason given when each limit on the harness is exceeded.
struct limit {
  void (*breaks)(self_measurement&);
  const char* reason;
};
const limit limits[] = {
    {[](self_measurement& m) { m.busy_proxies = 0.9; }, "lockmark's proxies used 90 % of a core"},
    {[](self_measurement& m) { m.pipe_unknown = true; }, "does not timestamp its replies"},
    {[](self_measurement& m) { m.pipe_share = 0.4; }, "IPC took 40 % of the time"},
    {[](self_measurement& m) { m.unplanned_share = 0.1; }, "waited for planned cycles for 10 %"},
    {[](self_measurement& m) { m.times_throttled = 3; }, "throttled the load generator 3 times"},
};

TEST(validity, a_delay_of_unknown_length_makes_every_timing_a_bound) {
  for (const limit& l : limits) {
    for (const bool closed : {true, false}) {
      self_measurement m = clean(closed);
      l.breaks(m);
      const validity v = judge(m);
      EXPECT_TRUE(v.valid && v.bound && v.range.marks_tps) << l.reason;
      EXPECT_EQ(v.range.marks_from, 0.5) << l.reason;
      EXPECT_THAT(texts_of(v.reasons), ElementsAre(HasSubstr(l.reason)));
    }
  }
}

TEST(validity, a_busy_thread_that_delays_nothing_is_no_limit) {
  for (const bool closed : {true, false}) {
    self_measurement m = clean(closed);
    m.clients_per_worker = 64;
    m.busiest_worker = 0.99;
    EXPECT_THAT(judge(m).reasons, IsEmpty());
  }
}

TEST(validity, a_closed_loop_is_a_bound_if_its_clients_lack_a_core) {
  self_measurement one_client = clean(true);
  one_client.busiest_worker = 0.95;
  EXPECT_THAT(judge(one_client).reasons, ElementsAre(Field(&message::id, "busy_worker")));
  self_measurement many_threads = clean(true);
  many_threads.process_cpu = 0.9;
  EXPECT_THAT(judge(many_threads).reasons, ElementsAre(Field(&message::id, "busy_harness")));
  EXPECT_TRUE(judge(one_client).bound && judge(many_threads).bound);
}

// Ten seconds with 10,000 attempts of 1 ms, and a thread that wakes each millisecond.
class noisy_host : public testing::Test {
 protected:
  validity judged(bool is_open) {
    responses.record(1'000'000, 10'000 - responses.count());
    wakes.record(20'000, 10'000 - wakes.count());
    seen.stalls = {.wake_delays = noise::delays(wakes), .window_ns = 1e10, .attempt_ns = 1e6};
    if (is_open) seen.stalls.utilization = 0.1;
    seen.responses.emplace(stats::attempts{responses});
    seen.tps = 1000;
    m.closed_loop = !is_open;
    return judge(m, seen);
  }
  void stall(std::int64_t length_ms) {
    for (std::int64_t left_ms = length_ms; left_ms > 0; --left_ms) {
      wakes.record(left_ms * 1'000'000);
      responses.record((left_ms + 1) * 1'000'000);
    }
  }

  self_measurement m = clean(false);
  stats::histogram responses, wakes;
  noise::evidence seen;
};

TEST_F(noisy_host, marks_nothing_if_its_stalls_miss_the_percentiles) {
  stall(30);
  m.cpu_waiting = 0.95;
  EXPECT_FALSE(judged(true).bound);
  EXPECT_THAT(judged(true).reasons, IsEmpty());
}

TEST_F(noisy_host, marks_only_the_tail_that_it_disturbed) {
  stall(200);
  m.cpu_waiting = 0.95;
  const validity v = judged(true);
  EXPECT_TRUE(v.valid && v.bound);
  EXPECT_FALSE(v.range.marks_tps || v.range.changes_answer || v.is_own_limit);
  EXPECT_EQ(v.range.marks_from, 0.99);
  EXPECT_NEAR(v.range.best_ns[noise::p99_index].value_or(0), 1e6, 1e4);
  EXPECT_THAT(v.reasons, Contains(Field(&message::id, "cpu_waiting")));
}

TEST_F(noisy_host, marks_what_the_wait_for_a_load_thread_changed) {
  seen.delays_all_calls = true;
  m.clients_per_worker = 64;
  m.thread_queue = 5;
  m.call_ns = 1e6;
  m.lag_per_call_ns = 5e4;
  EXPECT_THAT(judged(true).reasons, IsEmpty());
  m.lag_per_call_ns = 4e5;
  const validity v = judged(true);
  EXPECT_TRUE(v.valid && v.bound && v.is_own_limit);
  EXPECT_FALSE(v.range.marks_tps) << "every attempt was delivered";
  EXPECT_EQ(v.range.marks_from, 0.5);
  EXPECT_THAT(v.reasons, ElementsAre(Field(&message::id, "thread_lag")));
  m.busiest_worker = 0.95;
  EXPECT_THAT(judged(true).reasons, ElementsAre(Field(&message::id, "saturated_thread")));
  EXPECT_TRUE(judged(false).range.marks_tps);
  m.server_saturated = true;
  EXPECT_FALSE(judged(false).bound);
  EXPECT_TRUE(judged(true).bound);
  m.queued_share = 1;
  EXPECT_FALSE(judged(true).bound) << "every client of the open loop was waiting for the server";
}

TEST_F(noisy_host, is_blamed_for_the_lag_of_a_thread_that_it_stopped) {
  seen.delays_all_calls = true;
  m.lag_per_call_ns = m.call_ns = 1e6;
  m.frozen = {.share = 0.7, .worst_share = 0.7, .sentence = "a stop"};
  const validity v = judged(false);
  EXPECT_FALSE(v.is_own_limit);
  EXPECT_THAT(texts_of(v.reasons), ElementsAre("a stop", HasSubstr("for a load thread")));
}

TEST_F(noisy_host, marks_the_tail_if_only_some_replies_waited) {
  responses.record(5'000'000, 300);
  stats::histogram lag;
  lag.record(1'000, 9'700);
  lag.record(4'000'000, 300);
  seen.thread_lag = &lag;
  m.thread_lag_p99_ns = 4'000'000;
  const validity v = judged(false);
  EXPECT_EQ(v.range.marks_from, 0.99);
  EXPECT_TRUE(v.is_own_limit);
  EXPECT_THAT(v.reasons, ElementsAre(Field(&message::id, "late_replies")));
}

TEST_F(noisy_host, allows_for_every_stall_that_one_attempt_may_have_spanned) {
  stall(480);
  stall(150);
  EXPECT_GE(judged(false).range.stalls_ns, 630e6);
}

TEST_F(noisy_host, does_not_stretch_the_holds_of_the_job_by_its_steal) {
  m.steal = 0.15;
  EXPECT_TRUE(judged(false).range.changes_answer);
  seen.fixed_cycle_share = 0.999;
  EXPECT_FALSE(judged(false).bound);
}

// A response from which more than half of itself was taken is an estimate in any loop, and no
// bound: it may be too low. Up to 1 ms is always tolerated.
TEST(validity, a_long_pipe_leaves_an_estimate) {
  for (const bool closed : {true, false}) {
    self_measurement m = clean(closed);
    m.pipe_p99_ns = 4'900'000;
    m.pipe_p50_ns = 1'900'000;
    EXPECT_TRUE(judge(m).valid);
    EXPECT_FALSE(judge(m).bound);
    m.pipe_p99_ns = 5'100'000;
    EXPECT_FALSE(judge(m).valid || judge(m).bound);
    EXPECT_THAT(texts_of(judge(m).reasons),
                ElementsAre(HasSubstr(
                    "(5.10 ms at p99, limit 5.00 ms) and may include queueing in the external "
                    "client, so the corrected latency of 10.00 ms is an estimate")));
    m.pipe_p50_ns = 2'100'000;
    EXPECT_THAT(texts_of(judge(m).reasons),
                ElementsAre(HasSubstr("(2.10 ms at p50, limit 2.00 ms)")));
    m.reported_p50_ns = 20'000;
    m.reported_p99_ns = 50'000;
    m.hiccup_p999_ns = 0;
    m.pipe_p50_ns = m.pipe_p99_ns = 1'000'000;
    EXPECT_TRUE(judge(m).valid);
  }
}

// Random arrivals are sometimes fewer than their rate; more than chance explains is a fault.
TEST(validity, random_arrivals_may_be_fewer_by_chance) {
  self_measurement m = clean(false);
  m.achieved_per_s = 0.975 * m.offered_per_s;
  EXPECT_FALSE(judge(m).valid);
  m.chance_per_s = 0.02 * m.offered_per_s;
  EXPECT_TRUE(judge(m).valid);
  m.achieved_per_s = 0.96 * m.offered_per_s;
  EXPECT_FALSE(judge(m).valid);
}

// Wrong numbers are INVALID in any loop.
TEST(validity, broken_bookkeeping_and_debug_builds_are_invalid) {
  for (const bool closed : {true, false}) {
    self_measurement m = clean(closed);
    m.littles_law_fails = true;
    m.littles_law_difference = 0.08;
    EXPECT_TRUE(judge(m).valid) << "the samples miss the time in which the worker runs";
    m.busiest_worker = 0.01;
    EXPECT_FALSE(judge(m).valid);
    m = clean(closed);
    m.debug_build = true;
    EXPECT_FALSE(judge(m).valid);
  }
}

// A saturated lock queues or drops attempts, but they still arrive.
TEST(validity, a_missed_rate_is_invalid_unless_the_attempts_were_dropped) {
  self_measurement m = clean(false);
  m.attempts = 900;
  m.achieved_per_s = 900;
  EXPECT_TRUE(judge(m).incomplete);
  m.clients_all_busy = true;
  EXPECT_FALSE(judge(m).valid);
  m.dropped = 100;
  EXPECT_TRUE(judge(m).valid);
  EXPECT_TRUE(judge(m).saturated);
  EXPECT_THAT(texts_of(judge(m).reasons),
              ElementsAre(HasSubstr("100 scheduled attempts were dropped")));
}

TEST(validity, is_only_noise_if_the_load_was_delivered_and_nothing_else_is_wrong) {
  self_measurement m = clean(false);
  m.pipe_p99_ns = 9'000'000;
  EXPECT_TRUE(judge(m).only_noise);
  self_measurement missed = m;
  missed.achieved_per_s = 900;
  EXPECT_FALSE(judge(missed).only_noise);
  m.debug_build = true;
  EXPECT_FALSE(judge(m).only_noise);
}

TEST(pressure, is_read_as_the_kernel_writes_it) {
  EXPECT_EQ(waiting_us_in("some avg10=94.77 avg60=96.02 avg300=83.18 total=786337743"), 786337743U);
  EXPECT_EQ(waiting_us_in(""), std::nullopt) << "an older kernel";
  EXPECT_EQ(waiting_us_in("full avg10=0.00 avg60=0.00 avg300=0.00 total=0"), std::nullopt);
  EXPECT_EQ(waiting_us_in("some avg10=94.77 total=x"), std::nullopt);
}

TEST(pressure, is_a_share_of_the_window) {
  host_sample before, after;
  before.waiting_us = 1'000'000;
  after.waiting_us = 2'500'000;
  EXPECT_DOUBLE_EQ(waiting_share(before, after, 5'000'000'000).value(), 0.3);
  EXPECT_DOUBLE_EQ(waiting_share(before, after, 1'000'000'000).value(), 1);
  EXPECT_EQ(waiting_share(after, before, 1'000'000'000), std::nullopt);
  EXPECT_EQ(waiting_share(before, after, 0), std::nullopt);
  after.waiting_us.reset();
  EXPECT_EQ(waiting_share(before, after, 5'000'000'000), std::nullopt);
}

self_measurement beside_others(bool closed_loop, double others, double run_queue,
                               core_sharing sharing) {
  self_measurement m = clean(closed_loop);
  m.other_programs_cores = others;
  m.run_queue_cores = run_queue;
  m.sharing = sharing;
  return m;
}

TEST(starvation, makes_any_loop_a_valid_bound) {
  for (const bool closed_loop : {true, false}) {
    self_measurement m = beside_others(closed_loop, 1.4, 9, {2, 0.6, 0.25});
    m.server_saturated = true;
    const validity v = judge(m);
    EXPECT_TRUE(v.valid && v.bound);
    ASSERT_THAT(v.reasons, ElementsAre(Field(&message::id, "starved")));
    EXPECT_THAT(text_of(v.reasons[0]), HasSubstr("used 1.4 of this machine's 2 cores"));
  }
}

TEST(starvation, needs_other_programs_and_a_run_that_waits_for_their_cores) {
  const auto is_bound = [](double others, double run_queue, core_sharing sharing) {
    return judge(beside_others(true, others, run_queue, sharing)).bound;
  };
  EXPECT_FALSE(is_bound(0.05, 30, {2, 1.9, 5})) << "the run fills the cores by itself";
  EXPECT_FALSE(is_bound(40, 0.1, {64, 4, 5})) << "the run did not need the other cores";
  EXPECT_FALSE(is_bound(10, 8, {64, 2, 5})) << "it waited for its quota, and most cores were idle";
  EXPECT_FALSE(is_bound(1.9, 0.01, {2, 0.02, 5})) << "the other programs gave way";
  EXPECT_FALSE(is_bound(0.3, 30, {2, 1.7, 0.1})) << "a few ticks may be rounding errors";
  EXPECT_TRUE(is_bound(0.3, 30, {2, 1.7, 5}));
  self_measurement unknown = beside_others(true, 1.9, 9, {2, 0.1, 5});
  unknown.run_queue_cores.reset();
  EXPECT_FALSE(judge(unknown).bound);
}

}  // namespace
}  // namespace lockmark::run
