// Whole runs whose checker cannot keep up. A small backlog limit stands in for a fast load.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <nlohmann/json.hpp>

#include "drivers/faulty/faulty.hpp"
#include "drivers/memory/memory.hpp"
#include "harness/analysis/saving/result_json.hpp"
#include "harness/engine/run/run_job.hpp"
#include "workloads/workloads.hpp"

namespace lockmark::run {
namespace {

using namespace std::chrono_literals;

class overloaded_run {
 public:
  overloaded_run(std::string_view lock, const std::string& yaml, std::size_t backlog_events)
      : lock_(find_lock(lock)),
        job_(config::parse_job(yaml, "test.yaml")),
        behind_(make_driver()),
        workload_(lock_.has.has(feature::optimistic) ? workloads::commit()
                  : job_.has_steps()                 ? workloads::transaction()
                                                     : workloads::mutex()),
        given{.job = job_,
              .lock = lock_,
              .behind = *behind_,
              .workload = workload_,
              .run_id = "test",
              .target = "memory:",
              .topology = "memory",
              .backlog_events = backlog_events} {}

  result simulated() const {
    simulated_clock clock;
    return run_job_simulated(given, clock);
  }

 private:
  static lock_kind find_lock(std::string_view name) {
    for (const auto& kinds : {memory::kinds(), faulty::kinds()}) {
      const auto found = std::ranges::find(kinds, name, &lock_kind::name);
      if (found != kinds.end()) return *found;
    }
    throw std::logic_error("no such lock in this test");
  }
  std::unique_ptr<driver> make_driver() const {
    option_values options;
    for (const lock_option& o : lock_.options) options[std::string(o.name)] = o.preset;
    for (const auto& [name, value] : job_.options) options[name] = value;
    const auto keys = key_space::numbered(job_.keys.count(job_.clients_in_all()));
    return lock_.make({"memory:", {"test", keys}, options});
  }

  const lock_kind lock_;
  const config::job job_;
  const std::unique_ptr<driver> behind_;
  const workload_kind workload_;

 public:
  setup given;
};

std::string overload_job(std::string_view keys, std::string_view more = "") {
  return fmt::format(
      "load: {{instances: 2, clients: 8}}\nkeys: {}\nhold: 1ms\nwait: 10s\nwarmup: 0s\n"
      "stop: {{duration: 1s}}\n{}",
      keys, more);
}

constexpr std::size_t ample_backlog = check::default_backlog_events;

TEST(overload, a_correct_lock_holds_and_every_attempt_still_counts) {
  const std::string job = overload_job("zipf(100, 0.5)", "guard: register\n");
  const result whole = overloaded_run("memory/lock", job, ample_backlog).simulated();
  const result part = overloaded_run("memory/lock", job, 1500).simulated();
  const auto all = to_json(whole), some = to_json(part);
  EXPECT_EQ(all["verdict"]["checked"]["all"], true);
  EXPECT_EQ(all["verdict"]["checked"]["grant_share"], 1);
  const auto& checked = some["verdict"]["checked"];
  EXPECT_EQ(checked["message"]["id"], "checked_keys");
  EXPECT_LT(checked["key_share"], checked["grant_share"]) << "the hottest keys remain";
  EXPECT_LT(checked["grant_share"], 0.9);
  EXPECT_EQ(some["verdict"]["held"], true);
  EXPECT_EQ(some["verdict"]["progress"]["suspect_keys"], 0);
  EXPECT_EQ(some["verdict"]["valid"], all["verdict"]["valid"]);
  for (const char* same : {"/tps", "/counts", "/quantiles", "/harness/littles_law", "/safety/guard",
                           "/fairness/grants_per_client", "/fairness/worst_response"}) {
    const nlohmann::ordered_json::json_pointer field(same);
    EXPECT_EQ(some.at(field), all.at(field)) << same;
  }
  EXPECT_GT(some["handoff"]["held_share"], all["handoff"]["held_share"]);
}

TEST(overload, attempts_with_several_keys_all_count) {
  const std::string job = overload_job("zipf(100, 0.5)", "keys_per_attempt: 3\nguard: register\n");
  const result whole = overloaded_run("memory/lock", job, ample_backlog).simulated();
  const result part = overloaded_run("memory/lock", job, 3000).simulated();
  ASSERT_TRUE(part.found.coverage.is_partial());
  EXPECT_EQ(part.violations(), 0U);
  EXPECT_TRUE(part.found.suspects.empty());
  const auto all = to_json(whole), some = to_json(part);
  for (const char* same : {"/tps", "/counts", "/quantiles", "/harness/littles_law", "/deadlocks",
                           "/fairness/grants_per_client"}) {
    const nlohmann::ordered_json::json_pointer field(same);
    EXPECT_EQ(some.at(field), all.at(field)) << same;
  }
}

TEST(overload, a_broken_lock_is_caught_on_the_remaining_keys) {
  const std::string job = overload_job("zipf(100, 0.5)", "options: {two_holders: 5}\n");
  const result r = overloaded_run("faulty/lock", job, 1500).simulated();
  ASSERT_TRUE(r.found.coverage.is_partial());
  ASSERT_FALSE(r.found.overlaps.empty());
  EXPECT_GT(r.found.overlaps.back().at_ns, r.found.coverage.narrowed_ns.value_or(0) + 500'000'000);
}

TEST(overload, commits_on_dropped_keys_are_no_lost_updates) {
  const result r =
      overloaded_run("faulty/optimistic", overload_job("uniform(100)"), 1000).simulated();
  EXPECT_GT(r.found.coverage.unchecked_grants, 0U);
  EXPECT_EQ(r.violations(), 0U);
  const std::string broken = overload_job("uniform(100)", "options: {lost_updates: 2}\n");
  EXPECT_GT(overloaded_run("faulty/optimistic", broken, 1000).simulated().found.lost_updates, 0U);
}

TEST(overload, one_key_is_checked_until_the_backlog_is_full) {
  const auto some = to_json(overloaded_run("memory/lock", overload_job("one"), 100).simulated());
  EXPECT_EQ(some["verdict"]["held"], true);
  EXPECT_EQ(some["verdict"]["checked"]["message"]["id"], "checked_until");
  EXPECT_LT(some["verdict"]["checked"]["grant_share"], 0.5);
  EXPECT_NEAR(some["tps"].get<double>(), 1000, 5);
}

TEST(overload, a_lock_is_not_tested_if_no_checked_requests_competed) {
  const result sparse = overloaded_run("memory/lock", overload_job("uniform(9999)"), 1).simulated();
  EXPECT_EQ(sparse.untested().value_or("tested").id, "untested_overload");
}

TEST(overload, the_history_has_only_whole_attempts) {
  overloaded_run run("memory/lock", overload_job("uniform(100)"), 1500);
  std::map<check::event_kind, std::uint64_t> seen;
  run.given.on_event = [&](const check::event& e) { ++seen[e.kind]; };
  const result r = run.simulated();
  const std::uint64_t began = seen[check::event_kind::began];
  EXPECT_LT(began, r.grants_in_all);
  EXPECT_EQ(seen[check::event_kind::granted], began);
  EXPECT_EQ(seen[check::event_kind::answered], began);
  EXPECT_EQ(seen[check::event_kind::narrowed], 0U);
}

TEST(overload, stages_count_every_attempt) {
  const std::string job =
      "load: {loop: open, clients: 64, stages: [{duration: 1s, target: 5000/s}, "
      "{duration: 1s, target: 20000/s}]}\nkeys: uniform(1000)\nhold: 1ms\nwarmup: 0s\n";
  const result whole = overloaded_run("memory/lock", job, ample_backlog).simulated();
  const result part = overloaded_run("memory/lock", job, 2000).simulated();
  ASSERT_GT(part.found.coverage.unchecked_grants, 0U);
  ASSERT_EQ(part.stages.size(), 2U);
  for (std::size_t i = 0; i < 2; ++i) {
    EXPECT_EQ(part.stages[i].attempts, whole.stages[i].attempts);
    EXPECT_EQ(part.stages[i].p99, whole.stages[i].p99);
    EXPECT_NEAR(part.stages[i].tps, whole.stages[i].tps, whole.stages[i].tps / 100);
  }
}

TEST(overload, owner_changes_still_end_the_run) {
  const result r = overloaded_run("memory/lock",
                                  "load: {clients: 8}\nkeys: one\nhold: 1ms\nwarmup: 0s\n"
                                  "stop: {owner_changes: 2000, at_most: 60s}\n",
                                  100)
                       .simulated();
  ASSERT_TRUE(r.found.coverage.stopped_ns);
  EXPECT_NEAR(r.window_s(), 2.5, 1);
}

// Real threads, and a checker that needs a minute for the events of each second.
result run_starved(const char* at_most, std::atomic<int>* interrupts) {
  overloaded_run run("memory/lock",
                     fmt::format("load: {{instances: 2, clients: 8, threads: 2}}\nkeys: one\n"
                                 "warmup: 0s\nstop: {{samples: 1000000000, at_most: {}}}\n",
                                 at_most),
                     ample_backlog);
  run.given.interrupts = interrupts;
  run.given.on_event = [](const check::event&) { block_until(real_clock{}.now() + 10us); };
  run.given.on_progress = [interrupts](const progress& p) {
    if (interrupts != nullptr && p.attempts > 200'000) *interrupts = 1;
  };
  return run_job(run.given, real_clock{});
}

TEST(overload, a_starved_checker_does_not_delay_the_end) {
  const result r = run_starved("1s", nullptr);
  EXPECT_EQ(r.how, ending::complete) << r.why;
  EXPECT_LT(r.window_s(), 5);
  EXPECT_TRUE(r.found.coverage.stopped_ns);
  EXPECT_EQ(r.found.coverage.checked_grants + r.found.coverage.unchecked_grants, r.grants_in_all);
  EXPECT_EQ(r.violations(), 0U);
}

TEST(overload, a_starved_checker_does_not_delay_an_interrupt) {
  std::atomic<int> interrupts{0};
  const result r = run_starved("1h", &interrupts);
  EXPECT_EQ(r.how, ending::interrupted);
  EXPECT_GT(r.found.grants, 200'000U);
  EXPECT_TRUE(r.found.coverage.stopped_ns);
}

// With agents, this is every window that is shorter than their notice.
TEST(overload, an_interrupt_ends_a_window_that_is_over_before_its_first_tick) {
  overloaded_run run("memory/lock", "warmup: 1h\nstop: {samples: 0, duration: 1ns}\n",
                     ample_backlog);
  std::atomic<int> interrupts{1};
  run.given.interrupts = &interrupts;
  EXPECT_EQ(run_job(run.given, real_clock{}).how, ending::interrupted);
}

}  // namespace
}  // namespace lockmark::run
