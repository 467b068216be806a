// Runs of planned cycles, under simulated time. The oracle is the same job with a call at a time.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "drivers/memory/memory.hpp"
#include "harness/analysis/diagnosis/error_verdict.hpp"
#include "harness/analysis/saving/result_json.hpp"
#include "harness/engine/load/batching.hpp"
#include "harness/engine/run/run_job.hpp"
#include "harness/engine/run/testing/simulated_adapter.hpp"
#include "harness/job/job_keys.hpp"
#include "workloads/workloads.hpp"

namespace lockmark::run {
namespace {

using namespace std::chrono_literals;

config::job batch_job(const std::vector<std::string>& set) {
  return config::parse_job(
      "lock: memory/lock\nload: {instances: 2, clients: 3}\nhold: 2ms\nwarmup: 0s\n"
      "stop: {duration: 4s}",
      "job", set);
}

// The script's times count from the start of the run.
result run_adapter(const std::vector<std::string>& set, adapter_script script = {},
                   const std::function<void(setup&)>& adjust = {}) {
  const config::job job = batch_job(set);
  const auto locks = memory::kinds();
  const lock_kind& lock = *std::ranges::find(locks, job.lock, &lock_kind::name);
  simulated_clock clock;
  for (time_point* at : {&script.dies_at, &script.stalls_at}) {
    if (*at != time_point::max()) *at = clock.now() + at->time_since_epoch();
  }
  const key_space keys = key_space::numbered(job.keys.count(job.clients_in_all()));
  simulated_adapter_driver adapter(lock.make({"memory:", {"id", keys}, {}}), script);
  const workload_kind workload = workloads::mutex();
  setup s{.job = job,
          .lock = lock,
          .behind = adapter,
          .workload = workload,
          .run_id = "id",
          .target = "memory:",
          .topology = "memory"};
  if (adjust) adjust(s);
  return run_job_simulated(s, clock);
}

void expect_close(double batched, double called, double share, const char* what) {
  EXPECT_NEAR(batched, called, share * called) << what;
}

double mean_of(const result& r, series s) {
  return r.totals[s].empty() ? 0 : r.totals[s].mean_ns();
}

double count_of(const result& r, counter c) {
  return static_cast<double>(r.totals.counts[c]);
}

TEST(batches, give_the_results_of_single_calls) {
  const std::vector<std::vector<std::string>> jobs{
      {"keys=own", "hold=0s"},
      {"keys=one", "load.think=exponential(10ms)"},
      {"keys=uniform(4)", "load.loop=poisson", "load.rate=500/s", "load.clients=16"},
      {"keys=one", "load.loop=open", "load.rate=600/s", "load.instances=1"},
      {"lock=memory/try_lock", "retry=fixed(1ms)", "wait=4ms", "load.think=exponential(5ms)"},
      {"lock=memory/try_lock", "retry=none", "load.think=exponential(5ms)"}};
  for (const std::vector<std::string>& job : jobs) {
    SCOPED_TRACE(testing::PrintToString(job));
    const result batched = run_adapter(job);
    const result called = run_adapter(job, {.runs_cycles = false});
    EXPECT_EQ(batched.how, ending::complete) << batched.why;
    EXPECT_EQ(batched.violations(), 0U);
    EXPECT_EQ(batched.untested().has_value(), called.untested().has_value());
    EXPECT_EQ(texts_of(batched.verdict.reasons).size(), texts_of(called.verdict.reasons).size());
    EXPECT_EQ(batched.verdict.valid, called.verdict.valid);
    EXPECT_EQ(batched.totals.scheduled, called.totals.scheduled);
    expect_close(batched.tps(), called.tps(), 0.02, "throughput");
    for (const series s : {series::response, series::service, series::hold, series::release}) {
      expect_close(mean_of(batched, s), mean_of(called, s), 0.05, "mean time");
    }
    for (const counter c : {counter::tries, counter::refused_busy, counter::refused_deadline}) {
      expect_close(count_of(batched, c), count_of(called, c), 0.05, "count");
    }
  }
}

TEST(batches, choose_the_keys_of_single_calls_in_an_open_loop) {
  for (const char* keys : {"keys=own", "keys=uniform(100)", "keys=zipf(100, 0.5)"}) {
    const std::vector<std::string> job{keys, "load.loop=open", "load.rate=600/s"};
    const result batched = run_adapter(job);
    const result called = run_adapter(job, {.runs_cycles = false});
    expect_close(batched.tps(), 600, 0.01, keys);
    expect_close(mean_of(batched, series::service), mean_of(called, series::service), 0.05, keys);
  }
}

TEST(batches, that_are_late_at_the_end_omit_no_arrival) {
  const result r = run_adapter({"load.loop=open", "load.rate=100/s", "load.instances=1", "wait=5s"},
                               {.reply_time = 700ms});
  EXPECT_NEAR(static_cast<double>(r.attempts()), 100 * r.window_s(), 1);
}

// The adapter gets half of the arrivals, and is silent for 50 to 70 ms before it dies.
TEST(batches, that_a_killed_adapter_never_reported_are_in_doubt) {
  const result r = run_adapter({"load.loop=open", "load.rate=1000/s", "keys=uniform(1000)"},
                               {.dies_at = time_point{2s}});
  EXPECT_EQ(r.how, ending::failed);
  EXPECT_NEAR(count_of(r, counter::doubt_lost), 35, 12);
}

TEST(batches, show_a_broken_lock) {
  const result r = run_adapter({"keys=one"}, {.grants_always = true});
  EXPECT_GT(r.found.certain_violations, 1000U);
}

// The killed adapter's last report ends in a hold that it has long released.
TEST(batches, of_a_killed_adapter_neither_fake_nor_hide_violations) {
  for (int at_ms = 500; at_ms < 800; at_ms += 20) {
    const time_point dies_at{std::chrono::milliseconds{at_ms}};
    const result correct = run_adapter({"keys=one", "hold=7ms"}, {.dies_at = dies_at});
    EXPECT_EQ(correct.how, ending::failed);
    EXPECT_THAT(correct.why, testing::HasSubstr("was killed"));
    EXPECT_EQ(correct.found.certain_violations + correct.found.possible_violations, 0U) << at_ms;
    EXPECT_GT(correct.found.transfers, 50U);
  }
  const result broken = run_adapter({"keys=one", "hold=10s", "load.clients=1"},
                                    {.grants_always = true, .dies_at = time_point{500ms}});
  EXPECT_EQ(broken.found.certain_violations, 1U);
}

TEST(batches, charge_a_stall_to_every_arrival_that_waited_for_it) {
  const result r = run_adapter({"keys=uniform(100)", "hold=0s", "load.loop=open", "load.rate=100/s",
                                "load.instances=1", "load.clients=1"},
                               {.stalls_at = time_point{1s}, .stall = 500ms});
  const stats::histogram& response = r.totals[series::response];
  EXPECT_NEAR(static_cast<double>(response.count() - response.count_at_or_below(250'000'000)), 26,
              2);
  EXPECT_EQ(r.totals[series::service].count() - r.totals[series::service].count_at_or_below(1e7),
            1);
  EXPECT_LT(r.totals[series::timer_lag].max_ns(), 1000);
}

TEST(batches, put_a_call_that_does_not_return_in_doubt_and_go_on_after_it) {
  const result r = run_adapter({"keys=own", "wait=100ms", "command_timeout=100ms"},
                               {.stalls_at = time_point{1s}, .stall = 2s});
  EXPECT_EQ(r.how, ending::complete);
  EXPECT_EQ(r.totals.counts[counter::doubt_deadline], 1U);
  const auto [fewest, most] = std::ranges::minmax(r.found.grants_by_client);
  expect_close(static_cast<double>(fewest), static_cast<double>(most) / 2, 0.02, "grants");
}

TEST(batches, check_the_hold_after_a_late_grant) {
  const std::vector<std::string> job{"keys=one", "wait=100ms", "command_timeout=100ms"};
  adapter_script late{.stalls_at = time_point{1s}, .stall = 1s};
  EXPECT_EQ(run_adapter(job, late).violations(), 0U);
  late.grants_after_stall = true;
  const result broken = run_adapter(job, late);
  EXPECT_EQ(broken.totals.counts[counter::doubt_deadline], 1U);
  EXPECT_GT(broken.found.certain_violations, 0U);
  EXPECT_GE(broken.totals.overruns.max_ns(), 900'000'000);
  EXPECT_GE(to_json(broken)["fairness"]["longest_wait_ns"], 1'000'000'000);
}

// The other clients' grants pause for a lease only if the late one was real.
TEST(batches, excuse_a_late_grant_only_if_its_lease_has_expired) {
  const std::vector<std::string> job{"keys=one", "wait=100ms", "command_timeout=100ms",
                                     "lease=300ms"};
  const result correct =
      run_adapter(job, {.stalls_at = time_point{1s}, .stall = 1s, .stalls_in_reply = true});
  EXPECT_EQ(correct.totals.counts[counter::doubt_deadline], 1U);
  EXPECT_EQ(correct.violations(), 0U);
  const result broken =
      run_adapter(job, {.stalls_at = time_point{1s}, .stall = 1s, .grants_after_stall = true});
  EXPECT_GT(broken.found.certain_violations, 0U);
}

TEST(batches, keep_the_load_for_a_grant_that_comes_after_the_window) {
  const result r =
      run_adapter({"keys=one", "wait=100ms", "command_timeout=100ms"},
                  {.stalls_at = time_point{3900ms}, .stall = 1500ms, .grants_after_stall = true},
                  [](setup& s) { s.external.emplace(); });
  EXPECT_GT(r.found.certain_violations, 0U);
}

// Five clients are waiting when the window ends, and the last of them needs 4 s more.
TEST(batches, end_their_cooldown_at_an_interrupt) {
  const std::vector<std::string> job{"keys=one", "hold=1s", "wait=1m", "stop.duration=1500ms"};
  std::atomic<int> interrupts{0};
  const result cut = run_adapter(job, {}, [&interrupts](setup& s) {
    s.interrupts = &interrupts;
    s.on_progress = [&interrupts](const progress& p) {
      if (p.now == phase::draining) interrupts = 1;
    };
  });
  EXPECT_EQ(cut.how, ending::interrupted);
  EXPECT_EQ(cut.grants_in_all, cut.attempts());
  const result whole = run_adapter(job);
  EXPECT_GT(whole.grants_in_all, whole.attempts());
}

// The run lasts 4 s. A call that returns soon after it is only late.
TEST(batches, are_invalid_if_one_client_hangs_to_the_end) {
  const std::vector<std::string> job{"keys=own", "wait=100ms", "command_timeout=100ms"};
  EXPECT_FALSE(judge_errors(run_adapter(job, {.stalls_at = time_point{3s}, .stall = 2s})).many);
  const result r = run_adapter(job, {.stalls_at = time_point{3s}, .stall = 4s});
  EXPECT_FALSE(r.verdict.valid);
  EXPECT_THAT(texts_of(r.verdict.reasons),
              testing::Contains("1 of 6 clients hung in a call that never returned"));
}

// One of six clients may stall for that long, but not the only one.
TEST(batches, are_invalid_if_clients_hang_for_most_of_the_time) {
  const adapter_script hangs{.stalls_at = time_point{1s}, .stall = 3500ms};
  std::vector<std::string> job{"keys=own", "wait=100ms", "command_timeout=100ms"};
  EXPECT_FALSE(judge_errors(run_adapter(job, hangs)).many);
  job.insert(job.end(), {"load.instances=1", "load.clients=1"});
  const result r = run_adapter(job, hangs);
  EXPECT_FALSE(r.verdict.valid);
  EXPECT_THAT(texts_of(r.verdict.reasons),
              testing::Contains("failed or unanswered calls took 75 % of the clients' time"));
}

TEST(batches, that_come_too_late_make_the_throughput_a_bound) {
  const result r = run_adapter({"keys=own", "hold=0s", "load.instances=1", "load.clients=1"},
                               {.call_time = 10us, .reply_time = 1500ms});
  EXPECT_TRUE(r.verdict.bound);
  EXPECT_THAT(r.verdict.reasons, testing::Contains(testing::Field(&message::id, "late_plan")));
}

// One second at 1000/s, a pause until the load is idle, and one second at 200/s.
class two_steps final : public pacer {
 public:
  double warmup_rate() const override { return 1000; }
  std::optional<double> rate(std::int64_t now_ns, bool idle) override {
    if (now_ns < second_ns) return 1000;
    if (resumed_ns_ == 0 && !idle) return 0;
    if (resumed_ns_ == 0) {
      resumed_ns_ = now_ns;
      seen_at_pause = by_step[0];
    }
    if (now_ns < resumed_ns_ + second_ns) return 200;
    return idle ? std::nullopt : std::optional{0.0};
  }
  void see(const finished_attempt& a) override {
    by_step[resumed_ns_ == 0 || a.due_ns < resumed_ns_ ? 0 : 1] += a.count;
  }
  void see(const interval& /*measured*/, std::int64_t /*at_ns*/) override {}

  std::map<int, std::int64_t> by_step;
  std::int64_t seen_at_pause = 0;

 private:
  static constexpr std::int64_t second_ns = 1'000'000'000;
  std::int64_t resumed_ns_ = 0;
};

TEST(batches, follow_a_pacer_on_its_own_timeline) {
  two_steps steps;
  run_adapter(
      {"keys=uniform(100)", "hold=0s", "load.loop=open", "load.rate=100/s", "stop.duration=10s"},
      {}, [&steps](setup& s) { s.pacer = &steps; });
  EXPECT_NEAR(static_cast<double>(steps.by_step[0]), 1000, 40);
  EXPECT_NEAR(static_cast<double>(steps.by_step[1]), 200, 8);
  EXPECT_NEAR(static_cast<double>(steps.seen_at_pause), static_cast<double>(steps.by_step[0]), 30);
}

TEST(batches, continue_in_the_next_block_on_the_same_sessions) {
  std::vector<double> rates;
  const result last = run_adapter({"keys=one", "stop.duration=1s"}, {}, [&rates](setup& s) {
    s.blocks.finish = [&rates](const result& block) { rates.push_back(block.tps()); };
    s.blocks.next = [&rates] { return rates.size() < 3 ? block_order::measure : block_order::end; };
    s.blocks.start = [] {};
  });
  EXPECT_EQ(last.violations(), 0U);
  EXPECT_THAT(rates,
              testing::AllOf(testing::SizeIs(3), testing::Each(testing::DoubleNear(500, 5))));
}

TEST(batches, are_not_used_if_the_job_needs_each_call) {
  const description adapter{{"client.protocol", "3"}};
  EXPECT_TRUE(runs_in_batches(batch_job({}), adapter));
  EXPECT_FALSE(runs_in_batches(batch_job({}), {{"client.protocol", "2"}}));
  for (const std::string set : {"renew=true", "reentrancy=2", "guard=register", "holder=careful"}) {
    EXPECT_FALSE(runs_in_batches(batch_job({set}), adapter));
    EXPECT_EQ(config::key_that_needs_calls(batch_job({set})), set.substr(0, set.find('=')));
  }
  const result renewed = run_adapter({"renew=true", "keys=own", "lease=30ms", "hold=100ms"});
  EXPECT_GT(renewed.totals.counts[counter::renewals], 1000U);
  EXPECT_EQ(renewed.totals.counts[counter::release_not_owner], 0U);
}

TEST(batches, carry_the_retry_policy_as_evenly_spread_pauses) {
  const auto rows = cycle_plan_of(batch_job({"retry=exponential(1ms, 8ms)"}), 0).retry_pauses;
  ASSERT_THAT(rows, testing::SizeIs(4));
  for (std::size_t i = 0; i < rows.size(); ++i) {
    duration sum{};
    for (const duration pause : rows[i]) sum += pause;
    const double mean_ns = static_cast<double>(sum.count()) / static_cast<double>(rows[i].size());
    EXPECT_NEAR(mean_ns, 750'000.0 * (1U << i), 10);
    EXPECT_FALSE(std::ranges::is_sorted(rows[i]));
  }
  EXPECT_NE(cycle_plan_of(batch_job({}), 0).retry_pauses,
            cycle_plan_of(batch_job({}), 1).retry_pauses);
  EXPECT_THAT(cycle_plan_of(batch_job({"retry=none"}), 0).retry_pauses, testing::IsEmpty());
}

}  // namespace
}  // namespace lockmark::run
