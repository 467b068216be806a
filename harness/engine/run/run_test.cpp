// The engine as a whole under simulated time: complete runs on the memory and the faulty lock.
#include <fmt/core.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "drivers/faulty/faulty.hpp"
#include "drivers/memory/memory.hpp"
#include "harness/engine/run/run_job.hpp"
#include "harness/job/pace/schedule.hpp"
#include "workloads/workloads.hpp"

namespace lockmark::run {
namespace {

using namespace std::chrono_literals;

lock_kind test_lock(std::string_view name) {
  for (const auto& kinds : {memory::kinds(), faulty::kinds()}) {
    for (const lock_kind& k : kinds) {
      if (k.name == name) return k;
    }
  }
  throw std::logic_error("no such lock in this test");
}

// One run of `yaml` on `lock`, from simulated time zero.
result run_simulated(std::string_view lock, const std::string& yaml,
                     std::function<void(const check::event&)> on_event = {}) {
  const lock_kind kind = test_lock(lock);
  config::job job = config::parse_job(yaml, "test.yaml");
  std::map<std::string, std::string, std::less<>> options;
  for (const lock_option& o : kind.options) options[std::string(o.name)] = o.preset;
  for (const auto& [name, value] : job.options) options[name] = value;
  names n{"test", {}};
  for (std::uint64_t k = 0; k < job.keys.count(job.clients_in_all()); ++k) {
    n.keys.push_back(fmt::format("k{}", k));
  }
  const auto behind = kind.make({"memory:", n, options});
  const workload_kind workload =
      kind.has.has(feature::optimistic) ? workloads::commit() : workloads::mutex();
  simulated_clock clock;
  setup s{.job = job,
          .lock = kind,
          .behind = *behind,
          .workload = workload,
          .run_id = "test",
          .target = "memory:",
          .topology = "memory"};
  s.on_event = std::move(on_event);
  return run_job_simulated(s, clock);
}

const std::string contended = R"(
load: {loop: closed, instances: 4, clients: 4}
keys: one
hold: 1ms
wait: 10s
warmup: 100ms
stop: {duration: 5s}
)";

// Sixteen clients, one fair lock, 1 ms of hold: the lock is the only limit, and every client gets
// its turn.
TEST(closed_loop, a_fair_lock_is_handed_around_at_the_rate_of_its_hold) {
  const result r = run_simulated("memory/lock", contended);
  EXPECT_EQ(r.how, ending::complete);
  EXPECT_NEAR(r.tps(), 1000, 10);
  EXPECT_DOUBLE_EQ(r.success_rate(), 1.0);
  EXPECT_NEAR(static_cast<double>(r.responses().at_quantile(0.5).value_ns), 15e6, 0.2e6);
  EXPECT_GE(r.found.fairness.jain_windowed(), 0.99);
  EXPECT_EQ(r.found.fairness.bypass().max_ns(), 0);
  EXPECT_EQ(r.violations(), 0U);
  EXPECT_TRUE(r.verdict.valid) << testing::PrintToString(texts_of(r.verdict.reasons));
}

// X = 1 / (mean hold + mean hand-off) on a saturated lock: the bookkeeping adds up.
TEST(closed_loop, the_saturated_lock_identity_holds) {
  const result r = run_simulated("faulty/lock", contended + "options: {delay: 300us}\n");
  const auto grants = static_cast<double>(r.found.grants);
  const double cycle_s =
      (static_cast<double>(r.found.held_ns) + static_cast<double>(r.found.handed_ns)) / grants /
      1e9;
  EXPECT_NEAR(r.tps() * cycle_s, 1.0, 0.01);
  EXPECT_GT(r.found.transfer.value_at_quantile(0.5), 250'000);
}

// A hold counts while it lasts, also where the window begins and ends within it.
TEST(closed_loop, a_key_is_held_by_who_outlasts_the_window) {
  const result r = run_simulated("memory/lock", R"(
load: {loop: closed, instances: 1, clients: 2}
keys: own
hold: 1m
warmup: 1s
stop: {duration: 5s}
)");
  EXPECT_EQ(r.found.held_ns, 2 * r.window_ns);
  EXPECT_EQ(r.found.idle_while_wanted_ns, 0);
}

// A queue longer than the wait time-out: failed attempts count in the quantiles.
TEST(closed_loop, attempts_that_time_out_censor_the_upper_quantiles) {
  const result r = run_simulated("memory/lock", R"(
load: {loop: closed, instances: 1, clients: 20}
keys: one
hold: 10ms
wait: 150ms
warmup: 0s
stop: {duration: 10s}
)");
  EXPECT_LT(r.success_rate(), 0.95);
  EXPECT_GT(r.success_rate(), 0.5);
  EXPECT_TRUE(r.responses().at_quantile(0.99).censored);
  EXPECT_EQ(r.responses().at_quantile(0.99).value_ns, 150'000'000);
  EXPECT_FALSE(r.responses().at_quantile(0.3).censored);
  EXPECT_EQ(r.totals.counts[counter::refused_deadline], r.totals.counts.not_granted());
  ASSERT_GE(r.timeline.size(), 19U);
  for (const timeline_point& p : r.timeline) {
    EXPECT_EQ(p.response_p99, (stats::quantile_ns{150'000'000, true})) << p.at_s;
    EXPECT_GT(p.granted, 0U);
  }
}

// The keys in the order in which they were due.
std::vector<std::uint32_t> keys_wanted(std::string_view lock, const std::string& yaml) {
  std::vector<std::pair<std::int64_t, std::uint32_t>> wanted;
  run_simulated(lock, yaml, [&wanted](const check::event& e) {
    if (e.kind != check::event_kind::began) return;
    wanted.emplace_back(e.at_ns - static_cast<std::int64_t>(e.token), e.key);
  });
  std::ranges::sort(wanted);
  std::vector<std::uint32_t> keys;
  for (const auto& [due_ns, key] : wanted) keys.push_back(key);
  return keys;
}

// The two sides of a comparison get the same work, though the faster one has other clients free.
TEST(open_loop, gives_an_arrival_the_same_key_whoever_serves_it) {
  const std::string job =
      "load: {loop: poisson, rate: 400/s, instances: 1, clients: 64}\nkeys: uniform(20)\n"
      "hold: exponential(20ms)\nwait: 60s\nwarmup: 0s\nstop: {duration: 5s}\n";
  const auto fast = keys_wanted("memory/lock", job);
  const auto slow = keys_wanted("faulty/lock", job + "options: {delay: 2ms}\n");
  ASSERT_GT(fast.size(), 1000U);
  EXPECT_EQ(fast, slow);
}

// The experiment in wrk2's README: one stall of 1.4 s in 30 s at 2,000/s shows in the response
// times, which count from the intended start, but not in the service times.
TEST(open_loop, a_stall_shows_in_response_and_not_in_service) {
  const std::string load = R"(
load: {loop: open, instances: 1, clients: 20, rate: 2000/s}
keys: own
wait: 10s
warmup: 0s
stop: {duration: 30s}
options: {delay: 1ms, stall_at: 10s, stall_for: )";
  const result calm = run_simulated("faulty/lock", load + "0}\n");
  const result stalled = run_simulated("faulty/lock", load + "1400ms}\n");
  const auto p99 = [](const result& r, series s) { return r.totals[s].value_at_quantile(0.99); };
  EXPECT_GE(p99(stalled, series::response), 900'000'000);
  EXPECT_LE(p99(stalled, series::response), 1'400'000'000);
  EXPECT_LT(p99(stalled, series::service), 2 * p99(calm, series::service));
  EXPECT_GT(stalled.totals[series::queue_lag].count(), 1000);
  EXPECT_FALSE(stalled.verdict.saturated) << "the stall has passed";
  EXPECT_NEAR(static_cast<double>(stalled.found.longest_gap_ns), 1.4e9, 0.01e9);
  EXPECT_NEAR(static_cast<double>(stalled.found.gap_began_ns - stalled.window_start_ns), 10e9, 2e7);
}

// The achieved rate equals the offered one, constant and Poisson.
TEST(open_loop, achieves_the_rate_it_was_asked_for) {
  for (const char* loop : {"open", "poisson"}) {
    const result r = run_simulated("faulty/lock", std::string("load: {loop: ") + loop + R"(,
  instances: 2, clients: 50, rate: 1000/s}
keys: own
warmup: 0s
stop: {duration: 60s}
options: {delay: 2ms}
)");
    EXPECT_NEAR(static_cast<double>(r.attempts()) / r.window_s(), 1000, 10) << loop;
    EXPECT_TRUE(r.verdict.valid) << testing::PrintToString(texts_of(r.verdict.reasons));
  }
}

// More load than one lock can serve: the run reports it, drops arrivals, and does not hide the
// waiting.
TEST(open_loop, an_overloaded_lock_is_saturated_and_drops) {
  const result r = run_simulated("memory/lock", R"(
load: {loop: poisson, instances: 1, clients: 50, rate: 150/s, backlog: 100}
keys: one
hold: 10ms
wait: 450ms
warmup: 0s
stop: {duration: 30s}
)");
  EXPECT_TRUE(r.verdict.saturated);
  EXPECT_GT(r.totals.counts[counter::dropped], 0U);
  EXPECT_GT(r.totals.counts.not_granted(), 0U);
  EXPECT_GT(r.responses().at_quantile(0.5).value_ns, 450'000'000);
  EXPECT_TRUE(r.responses().at_quantile(0.99).censored);
}

TEST(open_loop, dropped_attempts_count_against_success_and_response_times) {
  const result r = run_simulated("memory/lock", R"(
load: {loop: open, clients: 1, rate: 100/s, backlog: 0}
hold: 15ms
stop: {duration: 10s}
)");
  EXPECT_NEAR(r.success_rate(), 0.5, 0.01);
  EXPECT_TRUE(r.responses().at_quantile(0.9).censored);
}

// 10 clients that hold for 30 ms start at most 333 attempts per second.
TEST(open_loop, is_invalid_if_its_clients_cannot_deliver_the_rate) {
  for (const int rate : {250, 350, 3000, 30000}) {
    const result r = run_simulated(
        "memory/lock", fmt::format("load: {{loop: poisson, clients: 10, rate: {}/s}}\nkeys: own\n"
                                   "hold: 30ms\nstop: {{duration: 10s}}\n",
                                   rate));
    EXPECT_EQ(r.verdict.incomplete, rate > 333) << rate;
    EXPECT_EQ(r.verdict.valid, rate < 333) << rate;
    EXPECT_FALSE(r.verdict.saturated) << rate;
    EXPECT_EQ(r.bottleneck.value().kind, cause_kind::clients) << rate;
  }
}

TEST(open_loop, tells_a_stalled_server_from_a_hot_key) {
  const std::string load = R"(
load: {loop: poisson, clients: 64, rate: 100/s}
hold: 5ms
wait: 10s
stop: {duration: 6s}
options: {stall_at: 3s, stall_for: )";
  EXPECT_EQ(run_simulated("faulty/lock", load + "0}\n").bottleneck.value().kind,
            cause_kind::hot_key);
  EXPECT_EQ(run_simulated("faulty/lock", load + "2s}\n").bottleneck.value().kind,
            cause_kind::outage);
}

// M/M/1 at a utilization of 0.5: the mean wait equals the mean hold time.
TEST(wait_profile, of_a_whole_run_matches_queueing_theory) {
  const result r = run_simulated("memory/lock", R"(
load: {loop: poisson, clients: 64, rate: 100/s}
hold: exponential(5ms)
wait: 10s
stop: {duration: 300s, at_most: 300s}
)");
  const waits::split all = r.found.waits.all();
  EXPECT_EQ(all.attempts, static_cast<double>(r.attempts()));
  EXPECT_NEAR(all[waits::part::held] / all.attempts, 5e6, 4e5);
  EXPECT_GT(all.share(waits::part::held), 0.99);
}

// Runs the job as it is and with the remedy, which must at least double its throughput.
void expect_helpful(const char* lock, const char* advice, const std::string& job,
                    const std::string& as_is, const std::string& remedy) {
  const std::string common = job + "\nwait: 10s\nstop: {duration: 10s}\n";
  const result before = run_simulated(lock, common + as_is);
  EXPECT_EQ(before.bottleneck ? before.bottleneck->advice.id : "", advice);
  EXPECT_GT(run_simulated(lock, common + remedy).tps(), 2 * before.tps()) << advice;
}

TEST(bottleneck_advice, helps_when_it_is_followed) {
  const std::string load = "load: {clients: 16}\n";
  const char* const lock = "memory/lock";
  expect_helpful(lock, "bottleneck_hot_key", load + "hold: 5ms", "keys: one", "keys: uniform(4)");
  expect_helpful(lock, "bottleneck_hot_key", load + "keys: one", "hold: 5ms", "hold: 1ms");
  expect_helpful(lock, "bottleneck_hot_keys", load + "hold: 5ms", "keys: uniform(4)",
                 "keys: uniform(100)");
  expect_helpful(lock, "bottleneck_hot_keys", load + "keys: uniform(4)", "hold: 5ms", "hold: 1ms");
  expect_helpful(lock, "bottleneck_full_keys", "load: {clients: 1}\nkeys: one", "hold: 30ms",
                 "hold: 10ms");
  expect_helpful(lock, "bottleneck_clients", "keys: own\nhold: 5ms", "load: {clients: 4}",
                 "load: {clients: 16}");
  expect_helpful("memory/try_lock", "bottleneck_late_retry",
                 "load: {clients: 4, think: exponential(10ms)}\nkeys: one\nhold: 5ms",
                 "retry: fixed(500ms)", "retry: fixed(1ms)");
}

// Sessions arrive at random and make three attempts each.
TEST(partly_open_loop, a_session_makes_its_cycles) {
  const result r = run_simulated("memory/lock", R"(
load: {loop: partly_open, instances: 1, clients: 100, rate: 50/s, cycles: 3, think: 10ms}
keys: uniform(10)
warmup: 0s
stop: {duration: 60s}
)");
  EXPECT_NEAR(static_cast<double>(r.attempts()) / r.window_s(), 150, 10);
}

// The same seed gives the same plan, another seed another.
TEST(seed, decides_the_plan) {
  const std::string job = R"(
load: {loop: poisson, instances: 1, clients: 10, rate: 300/s}
keys: uniform(5)
hold: exponential(2ms)
warmup: 0s
stop: {duration: 5s}
)";
  const result once = run_simulated("memory/lock", job + "seed: 7\n");
  const result again = run_simulated("memory/lock", job + "seed: 7\n");
  const result other = run_simulated("memory/lock", job + "seed: 8\n");
  EXPECT_EQ(once.totals[series::response], again.totals[series::response]);
  EXPECT_EQ(once.found.grants_by_client, again.found.grants_by_client);
  EXPECT_NE(once.totals[series::hold], other.totals[series::hold]);
}

// Two holders on purpose: the run reports the clients, the key and the time.
TEST(safety, two_holders_are_found_and_named) {
  const result r = run_simulated("faulty/lock", contended + "options: {two_holders: 50}\n");
  EXPECT_GT(r.violations(), 0U);
  ASSERT_FALSE(r.found.violations.empty());
  const check::violation& v = r.found.violations.front();
  EXPECT_NE(v.first.client, v.second.client);
  EXPECT_TRUE(v.certain);
  EXPECT_LT(v.second.granted_ns, v.first.release_sent_ns);
}

TEST(safety, stale_tokens_are_counted) {
  const result r = run_simulated("faulty/lock", contended + "options: {stale_token: 10}\n");
  EXPECT_GT(r.found.stale_tokens, 0U);
  EXPECT_EQ(r.found.certain_violations, 0U);
  EXPECT_GE(r.violations(), r.found.stale_tokens);
}

// On a correct lock optimistic clients never lose an update; on a broken one losses are found.
TEST(safety, lost_updates_are_counted) {
  const std::string job = R"(
load: {loop: closed, instances: 2, clients: 4}
keys: one
hold: 1ms
warmup: 0s
stop: {duration: 5s}
)";
  const result good = run_simulated("memory/optimistic", job);
  EXPECT_EQ(good.violations(), 0U);
  EXPECT_GT(good.totals.counts[counter::granted], 100U);
  const result bad = run_simulated("faulty/optimistic", job + "options: {lost_updates: 10}\n");
  EXPECT_GT(bad.found.lost_updates, 0U);
}

// Polling clients pause according to the retry policy, and count every try.
TEST(retry, a_polling_lock_is_tried_again) {
  const result r = run_simulated("memory/try_lock", R"(
load: {loop: closed, instances: 1, clients: 4}
keys: one
hold: 5ms
wait: 1s
retry: fixed(1ms)
warmup: 0s
stop: {duration: 5s}
)");
  EXPECT_GT(r.totals.counts[counter::tries], 2 * r.attempts());
  EXPECT_GT(r.success_rate(), 0.5);
  EXPECT_EQ(r.violations(), 0U);
}

// Renewal keeps a lease of 100 ms over a hold of 1 s; without it the next client gets in.
TEST(lease, renewal_keeps_a_long_hold_safe) {
  const std::string job = R"(
load: {loop: closed, instances: 2, clients: 1}
keys: one
hold: 1s
lease: 100ms
wait: 5s
warmup: 0s
stop: {duration: 10s}
renew: )";
  const result renewed = run_simulated("memory/lock", job + "true\n");
  EXPECT_EQ(renewed.violations(), 0U);
  EXPECT_GT(renewed.totals[series::renewal].count(), 200);
  const result not_renewed = run_simulated("memory/lock", job + "false\n");
  EXPECT_GT(not_renewed.violations(), 0U);
  EXPECT_TRUE(not_renewed.totals[series::renewal].empty());
}

// Reentrant depth: inner acquires and releases are granted, and the stamps are those of the outer
// ones.
TEST(reentrancy, the_outer_level_is_what_counts) {
  const result r = run_simulated("memory/lock", contended + "reentrancy: 3\n");
  EXPECT_NEAR(r.tps(), 1000, 10);
  EXPECT_EQ(r.totals.counts[counter::broken_promises], 0U);
}

// The run ends when both samples and duration are reached, whichever is later, or at the cap.
TEST(stop, by_samples_and_duration_and_cap) {
  const std::string job = R"(
load: {loop: closed, instances: 1, clients: 1}
hold: 10ms
warmup: 0s
stop: )";
  EXPECT_NEAR(run_simulated("memory/lock", job + "{samples: 1000, duration: 1s}").window_s(), 10,
              0.5);
  EXPECT_NEAR(run_simulated("memory/lock", job + "{samples: 10, duration: 4s}").window_s(), 4, 0.5);
  EXPECT_NEAR(run_simulated("memory/lock", job + "{samples: 9999, at_most: 3s}").window_s(), 3,
              0.5);
}

// A single client never hands its key on; two that wait for each other do so each time.
TEST(stop, by_changes_of_owner) {
  const std::string job = R"(
load: {loop: closed, instances: 2, clients: 1}
hold: 10ms
warmup: 0s
stop: {owner_changes: 200, at_most: 20s}
keys: )";
  EXPECT_NEAR(run_simulated("memory/lock", job + "one").window_s(), 2, 0.5);
  EXPECT_NEAR(run_simulated("memory/lock", job + "own").window_s(), 20, 0.5);
}

// A feature that a workload needs and a lock lacks is refused at the start, by name.
TEST(fit, a_missing_feature_is_named) {
  config::job job = config::default_job();
  const auto refusal_of = [&](std::string_view lock, const workload_kind& w) {
    try {
      check_fit(job, test_lock(lock), w);
    } catch (const usage_error& e) {
      return std::string(e.what());
    }
    return std::string();
  };
  EXPECT_THAT(refusal_of("memory/lock", workloads::commit()), testing::HasSubstr("optimistic"));
  EXPECT_THAT(refusal_of("memory/optimistic", workloads::mutex()),
              testing::HasSubstr("optimistic"));
  EXPECT_EQ(refusal_of("memory/lock", workloads::mutex()), "");
  job.reentrancy = 2;
  EXPECT_THAT(refusal_of("memory/try_lock", workloads::mutex()), testing::HasSubstr("reentrant"));
}

}  // namespace
}  // namespace lockmark::run
