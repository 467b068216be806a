// Several keys, mixes and bursts in whole runs under simulated time.
#include "workloads/workloads.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <set>

#include "drivers/memory/memory.hpp"
#include "harness/analysis/saving/result_json.hpp"
#include "harness/engine/load/batching.hpp"
#include "harness/engine/run/run_job.hpp"
#include "harness/engine/run/testing/simulated_adapter.hpp"
#include "harness/engine/run/testing/test_passing.hpp"
#include "harness/job/job_keys.hpp"
#include "workloads/jobs.hpp"

namespace lockmark::run {
namespace {

using testing::HasSubstr;

// Locks the first key of each attempt, and only pretends to lock the others.
class first_key_session final : public passing_session {
 public:
  using passing_session::passing_session;
  task<outcome<grant>> acquire(request r) override {
    if (!r.joins) co_return co_await passing_session::acquire(r);
    pretended_.insert({r.client, r.key});
    co_return grant{};
  }
  task<outcome<nothing>> release(request r) override {
    if (pretended_.erase({r.client, r.key}) > 0) co_return nothing{};
    co_return co_await passing_session::release(r);
  }

 private:
  std::set<std::pair<std::uint32_t, std::uint32_t>> pretended_;
};

class first_key_driver final : public passing_driver {
 public:
  using passing_driver::passing_driver;
  task<std::unique_ptr<session>> open(loop& l, instance who, time_point by) override {
    auto inner = co_await passing_driver::open(l, std::move(who), by);
    co_return std::make_unique<first_key_session>(std::move(inner));
  }
};

enum class behind_job : std::uint8_t { memory, first_key_only, adapter };

result run_shipped(const char* name, std::vector<std::string> set,
                   behind_job how = behind_job::memory) {
  set.insert(set.begin(), {"lock=memory/lock", "floor=0s"});
  const config::job job =
      config::parse_job(std::string(workloads::shipped_jobs().at(name)), name, set);
  const auto locks = memory::kinds();
  const lock_kind& lock = *std::ranges::find(locks, job.lock, &lock_kind::name);
  auto behind = lock.make({"memory:", {"id", key_space::numbered(job.key_count())}, {}});
  if (how == behind_job::first_key_only)
    behind = std::make_unique<first_key_driver>(std::move(behind));
  if (how == behind_job::adapter) {
    behind = std::make_unique<simulated_adapter_driver>(std::move(behind), adapter_script{});
  }
  const workload_kind workload = lock.has.has(feature::optimistic) ? workloads::commit()
                                 : job.has_steps()                 ? workloads::transaction()
                                                                   : workloads::mutex();
  simulated_clock clock;
  return run_job_simulated({.job = job,
                            .lock = lock,
                            .behind = *behind,
                            .workload = workload,
                            .run_id = "id",
                            .target = "memory:",
                            .topology = "memory"},
                           clock);
}

std::string advice_of(const result& r) {
  return r.bottleneck ? text_of(r.bottleneck->advice) : "";
}

void expect_consistent_books(const result& r) {
  const waits::split all = r.found.waits.all();
  EXPECT_EQ(r.violations(), 0U);
  EXPECT_EQ(all.attempts, static_cast<double>(r.attempts()));
  EXPECT_FALSE(r.self.littles_law_fails);
  if (r.success_rate() < 1) return;
  EXPECT_EQ(all.total_ns(), static_cast<double>(r.totals[series::response].sum_ns()));
}

TEST(observed_times, include_a_wait_that_spans_the_window_only_in_the_maximum) {
  for (const behind_job how : {behind_job::memory, behind_job::adapter}) {
    const result r = run_shipped(
        "contended",
        {"lock=memory/try_lock", "load.think=0s", "hold=1s", "wait=60s", "stop.samples=0"}, how);
    const auto content = to_json(r);
    EXPECT_GT(r.totals.longest_uncounted.value_ns, r.window_ns);
    EXPECT_GT(content["quantiles"]["response"]["max_ns"], r.window_ns);
    EXPECT_GT(content["fairness"]["longest_wait_ns"], r.window_ns);
    EXPECT_GE(r.found.clients.never_granted, 10U);
    EXPECT_LE(r.attempts(), 6U);
    // Only the holder's attempts count. It starves too if it loses the key.
    EXPECT_LE(r.totals.counts.not_granted(), 1U);
  }
}

TEST(observed_times, include_every_attempt_without_a_warmup) {
  for (const behind_job how : {behind_job::memory, behind_job::adapter}) {
    const result r = run_shipped(
        "contended", {"load.think=2500ms", "warmup=0s", "stop.duration=7s", "stop.samples=0"}, how);
    EXPECT_EQ(r.attempts(), 48U);
    EXPECT_GE(r.totals[series::response].max_ns(), 75'000'000);
  }
}

TEST(observed_times, tell_refusals_from_timeouts) {
  for (const behind_job how : {behind_job::memory, behind_job::adapter}) {
    const auto p99_with = [how](const char* setting) {
      const result r = run_shipped("contended", {"lock=memory/try_lock", setting}, how);
      const stats::quantile_ns p99 = r.responses().at_quantile(0.99);
      EXPECT_TRUE(p99.censored) << setting;
      EXPECT_LE(p99.value_ns, r.found.fairness.longest_wait_ns()) << setting;
      EXPECT_EQ(r.found.clients.highest_p99->value.refused, p99.refused) << setting;
      return p99;
    };
    EXPECT_TRUE(p99_with("retry=none").refused);
    EXPECT_TRUE(p99_with("wait=1ns").refused);
    EXPECT_FALSE(p99_with("wait=100ms").refused);
  }
}

TEST(observed_times, call_the_same_attempts_refused_as_the_counts_do) {
  for (const behind_job how : {behind_job::memory, behind_job::adapter}) {
    for (const char* lock : {"lock=memory/lock", "lock=memory/try_lock"}) {
      for (const char* wait : {"wait=500us", "wait=1ms", "wait=10ms"}) {
        for (const char* retry : {"retry=none", "retry=fixed(2ms)", "retry=fixed(1s)"}) {
          SCOPED_TRACE(fmt::format("{} {} {} {}", static_cast<int>(how), lock, wait, retry));
          const result r = run_shipped("contended",
                                       {lock, wait, retry, "hold=30ms", "load.think=10ms",
                                        "warmup=0s", "stop.duration=200ms", "stop.samples=0"},
                                       how);
          const auto& refused = r.totals.failed_response.times.refused;
          EXPECT_LT(r.success_rate(), 0.5);
          EXPECT_EQ(refused ? refused->count() : 0, r.totals.counts[counter::refused_busy]);
        }
      }
    }
  }
}

TEST(observed_times, come_with_a_success_rate_that_is_not_rounded_to_zero) {
  const result r = run_shipped(
      "contended", {"lock=memory/try_lock", "retry=none", "hold=200ms", "load.think=5ms",
                    "warmup=0s", "stop.duration=1s", "stop.samples=0"});
  EXPECT_THAT(to_json(r).dump(), HasSubstr("only 0.2 % of the attempts"));
}

TEST(observed_times, include_the_backlog_of_an_overloaded_open_loop) {
  const result r = run_shipped("contended", {"load.loop=open", "load.rate=100/s", "load.think=0s",
                                             "hold=500ms", "stop.samples=0"});
  ASSERT_GT(r.totals.counts[counter::in_flight_at_end], 0U);
  const stats::histogram failed = r.totals.failed_response.times.both();
  EXPECT_EQ(static_cast<std::uint64_t>(failed.count()), r.totals.counts.not_granted());
  EXPECT_GT(failed.max_ns(), r.window_ns);
  EXPECT_EQ(r.totals.failed_service.times.both().max_ns(), r.job.wait.count());
}

TEST(observed_times, give_no_service_time_to_attempts_that_were_never_sent) {
  const result r = run_shipped(
      "contended", {"load.loop=open", "load.rate=50/s", "load.think=0s", "load.instances=1",
                    "load.clients=2", "hold=50ms", "stop.duration=3s", "stop.samples=0"});
  const auto times = to_json(r)["quantiles"];
  EXPECT_GT(times["response"]["not_granted"], 50);
  EXPECT_EQ(times["service"]["not_granted"], 0);
}

TEST(observed_times, leave_out_the_hold_of_an_optimistic_lock) {
  const result r = run_shipped("contended", {"lock=memory/optimistic", "keys=own", "hold=6s"});
  ASSERT_GT(r.attempts(), 0U);
  EXPECT_LT(to_json(r)["quantiles"]["response"]["max_ns"], 1'000) << "exact to a microsecond";
  EXPECT_EQ(r.totals.late_grants, 0U);
  EXPECT_EQ(r.found.waits.all().total_ns(),
            static_cast<double>(r.totals[series::response].sum_ns()));
}

TEST(several_keys, deadlock_in_random_order_and_not_in_sorted_order) {
  for (const char* lock : {"lock=memory/lock", "lock=memory/try_lock"}) {
    const result random = run_shipped("transfer", {lock, "guard=register"});
    expect_consistent_books(random);
    EXPECT_GT(random.found.deadlocks.cycles, 0U);
    EXPECT_LT(random.success_rate(), 0.95);
    EXPECT_EQ(to_json(random)["verdict"]["bottleneck"]["kind"], "deadlock");
    EXPECT_THAT(to_json(random)["deadlocks"]["text"].get<std::string>(), HasSubstr("sorted"));

    const result sorted = run_shipped("transfer", {lock, "guard=register", "key_order=sorted"});
    expect_consistent_books(sorted);
    EXPECT_TRUE(to_json(sorted)["deadlocks"].is_null());
    EXPECT_GT(sorted.tps(), 5 * random.tps());
    EXPECT_GE(to_json(sorted)["safety"]["guard"]["writes"], 2 * sorted.found.grants);
  }
}

TEST(several_keys, a_lock_that_does_not_wait_has_no_deadlocks) {
  const result r = run_shipped(
      "transfer", {"lock=memory/try_lock", "retry=none", "load.think=exponential(5ms)"});
  EXPECT_LT(r.success_rate(), 0.9);
  EXPECT_EQ(r.found.deadlocks.cycles, 0U);
}

TEST(several_keys, a_broken_lock_is_caught_on_its_second_key) {
  EXPECT_GT(run_shipped("transfer", {}, behind_job::first_key_only).found.certain_violations, 0U);
}

TEST(several_keys, all_leases_are_renewed) {
  const std::vector<std::string> job{"key_order=sorted", "hold=5s", "lease=2s", "stop.duration=1m"};
  std::vector<std::string> renewing = job;
  renewing.emplace_back("renew=true");
  EXPECT_GT(run_shipped("transfer", job).violations(), 0U);
  EXPECT_EQ(run_shipped("transfer", renewing).violations(), 0U);
}

TEST(several_keys, an_adapter_that_runs_cycles_gets_every_key) {
  const result r = run_shipped("transfer", {}, behind_job::adapter);
  EXPECT_GT(r.found.deadlocks.cycles, 0U);
  config::job other = config::default_job();
  other.workload = "a_new_one";
  EXPECT_EQ(config::key_that_needs_calls(other), "workload");
}

TEST(mixed_operations, a_long_one_is_blamed_until_it_has_its_own_keys) {
  const result shared = run_shipped("mixed", {"load.clients=32"});
  expect_consistent_books(shared);
  EXPECT_THAT(advice_of(shared), HasSubstr("long holds: batch makes"));

  const result apart = run_shipped("mixed", {"load.clients=32", "operations.batch.key_set=b"});
  const auto checkout_p99 = [](const result& r) {
    return r.totals.operations.at(1).response.value_at_quantile(0.99);
  };
  EXPECT_GT(checkout_p99(shared), 20 * checkout_p99(apart));
  EXPECT_THAT(advice_of(apart), testing::Not(HasSubstr("long holds")));
}

TEST(mixed_operations, add_up_to_the_total_even_in_overload) {
  for (const behind_job how : {behind_job::memory, behind_job::adapter}) {
    const result r = run_shipped("mixed",
                                 {"operations.batch.keys_per_attempt=1", "load.rate=5000/s",
                                  "load.backlog=1000", "stop.duration=2s"},
                                 how);
    ASSERT_GT(r.totals.counts[counter::dropped], 0U);
    auto sum = r.totals.operations.at(0).counts;
    EXPECT_NEAR(static_cast<double>(sum.due()), 200, 50);
    sum += r.totals.operations.at(1).counts;
    for (const counter c : {counter::granted, counter::dropped, counter::in_flight_at_end}) {
      EXPECT_EQ(sum[c], r.totals.counts[c]);
    }
    EXPECT_EQ(sum.due(), r.totals.counts.due());
  }
}

TEST(mixed_operations, one_that_mostly_fails_is_a_reservation) {
  const result r =
      run_shipped("mixed", {"load.clients=64", "load.rate=1500/s", "operations.batch.weight=0.5",
                            "operations.batch.hold=1ms", "operations.batch.wait=1us"});
  EXPECT_GT(r.success_rate(), 0.98);
  EXPECT_THAT(to_json(r)["conclusion"].dump(), HasSubstr("operation batch was granted in only"));
}

TEST(bursts, are_measured_until_the_last_request_ends) {
  for (const behind_job how : {behind_job::memory, behind_job::adapter}) {
    const result patient = run_shipped("flash_sale", {"load.clients=50", "wait=10s"}, how);
    EXPECT_EQ(patient.attempts(), 200U);
    EXPECT_EQ(patient.success_rate(), 1);
    EXPECT_NEAR(patient.window_s(), 2, 0.05);
    EXPECT_NEAR(patient.tps(), 100, 3);
    EXPECT_TRUE(patient.verdict.valid);
    EXPECT_NEAR(run_shipped("flash_sale", {"load.clients=50"}, how).success_rate(), 0.5, 0.02);
  }
}

}  // namespace
}  // namespace lockmark::run
