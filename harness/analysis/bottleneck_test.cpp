#include "harness/analysis/bottleneck.hpp"

#include <gtest/gtest.h>

#include "harness/analysis/diagnosis/shortfalls.hpp"
#include "harness/analysis/result.hpp"

namespace lockmark::run {
namespace {

// One second of a closed loop in which 16 clients do nothing but wait for the server.
class busy_clients : public testing::Test {
 protected:
  busy_clients() {
    r.job = config::parse_job("load: {instances: 1, clients: 16}\nstop: {duration: 1s}\n", "job");
    r.window_ns = 1'000'000'000;
    r.server_counted_s = 1;
    r.totals.counts[counter::granted] = 8000;
    r.totals[series::service].record(1'000'000, 8000);
    r.totals[series::release].record(1'000'000, 8000);
  }
  std::string advice() {
    r.account = account_for_time(r);
    const auto found = find_bottleneck(r);
    return found ? std::string(found->advice.id) : "";
  }

  result r;
};

TEST_F(busy_clients, are_limited_by_the_cpu_of_the_busiest_server) {
  r.server = {{"cpu_us.a", 200'000}, {"cpu_us.b", 950'000}};
  r.verdict.reasons.push_back(restored_message("busy_worker", {"90", "80"}));
  EXPECT_EQ(advice(), "bottleneck_server_cpu");
}

TEST_F(busy_clients, are_limited_by_a_disk_that_is_always_syncing) {
  r.server = {{"fsync_us.a", 900'000}};
  EXPECT_EQ(advice(), "bottleneck_server_disk");
}

TEST_F(busy_clients, are_limited_by_a_busy_load_generator_if_the_server_has_room) {
  r.server = {{"cpu_us.a", 400'000}};
  r.verdict.reasons.push_back(restored_message("busy_worker", {"90", "80"}));
  EXPECT_EQ(advice(), "bottleneck_generator");
}

TEST_F(busy_clients, are_too_few_if_both_sides_have_room) {
  r.server = {{"cpu_us.a", 100'000}};
  EXPECT_EQ(advice(), "bottleneck_clients");
}

TEST_F(busy_clients, fall_short_if_they_never_held_their_locks) {
  r.totals.counts[counter::release_not_owner] = 20;
  check_locks_were_held(r);
  EXPECT_TRUE(r.shortfalls.empty());
  r.totals.counts[counter::release_not_owner] = 8000;
  check_locks_were_held(r);
  ASSERT_EQ(r.shortfalls.size(), 1U);
  EXPECT_EQ(r.shortfalls[0].id, "locks_not_held");
}

TEST_F(busy_clients, are_limited_by_a_server_that_reports_nothing) {
  EXPECT_EQ(advice(), "bottleneck_server");
}

TEST_F(busy_clients, do_not_blame_the_server_or_the_keys_on_a_starved_machine) {
  r.verdict.reasons.push_back(restored_message("starved", {"1.9", "2", "9.00"}));
  EXPECT_EQ(advice(), "bottleneck_starved");
  r.server = {{"cpu_us.a", 100'000}};
  EXPECT_EQ(advice(), "bottleneck_starved");
  r.found.waits.add({1, {0, 1e7, 0, 0}}, 10'000'000, 8000);
  EXPECT_EQ(advice(), "bottleneck_starved");
  r.totals[series::hold].record(10'000'000, 8000);
  EXPECT_EQ(advice(), "bottleneck_hot_keys");
}

TEST_F(busy_clients, do_not_blame_a_starved_machine_whose_cores_they_seldom_need) {
  r.verdict.reasons.push_back(restored_message("starved", {"1.9", "2", "0.16"}));
  r.self.sharing = {.cores = 2, .run_cores = 0.1};
  r.self.run_queue_cores = 0.16;
  EXPECT_EQ(advice(), "bottleneck_server");
  r.self.run_queue_cores = 0.6;
  EXPECT_EQ(advice(), "bottleneck_starved");
}

TEST_F(busy_clients, do_not_blame_their_refusals_on_a_starved_machine) {
  r.verdict.reasons.push_back(restored_message("starved", {"1.9", "2", "9.00"}));
  r.found.waits.add({1, {0, 1e7, 0, 0}}, 10'000'000, 8000);
  r.totals.counts[counter::refused_busy] = 2000;
  EXPECT_EQ(advice(), "bottleneck_starved_failing");
}

TEST_F(busy_clients, that_reach_their_rate_are_not_promised_more_throughput) {
  r.job.loop = config::loop_kind::open;
  r.window_ns *= 2;
  r.server = {{"cpu_us.a", 100'000}};
  r.verdict.valid = r.verdict.saturated = true;
  r.account = account_for_time(r);
  apply_shortfalls(r);
  r.bottleneck = find_bottleneck(r);
  EXPECT_EQ(r.bottleneck ? r.bottleneck->advice.id : "", "bottleneck_clients_queued");
}

TEST_F(busy_clients, are_limited_by_a_leak_only_if_it_costs_them_attempts) {
  r.progress.unserved.emplace_back().what = unserved_kind::leak;
  r.found.waits = {};
  EXPECT_NE(advice(), "bottleneck_leak");
  r.totals.counts[counter::refused_deadline] = r.attempts() / 10;
  EXPECT_EQ(advice(), "bottleneck_leak");
}

TEST_F(busy_clients, have_an_outage_between_stages_only_if_they_were_refused) {
  const std::string all = std::to_string(r.job.clients_in_all());
  r.job.stages = {
      {"1.duration", "0s"}, {"1.target", all}, {"2.duration", "10s"}, {"2.target", all}};
  r.window_ns = 10'000'000'000;
  r.found.longest_gap_ns = 5'000'000'000;
  r.totals.counts[counter::refused_busy] = 10;
  EXPECT_NE(advice(), "bottleneck_stall");
  r.found.intervals.push_back({.scope = check::unserved_scope::all, .until_ns = 5'000'000'000});
  EXPECT_EQ(advice(), "bottleneck_stall");
}

TEST_F(busy_clients, do_not_blame_a_server_that_kept_replying) {
  r.window_ns = 10'000'000'000;
  r.found.longest_gap_ns = 5'000'000'000;
  r.found.intervals.push_back({.scope = check::unserved_scope::all, .until_ns = 5'000'000'000});
  r.totals.counts[counter::refused_deadline] = 10;
  r.totals.failed_service.times.record(100'000'000, false, 9);
  EXPECT_EQ(advice(), "bottleneck_no_grant");
  r.totals.failed_service.times.record(5'000'000'000, false);
  EXPECT_EQ(advice(), "bottleneck_stall");
}

TEST_F(busy_clients, have_no_outage_if_they_only_run_in_step_on_a_slow_network) {
  r.window_ns = 5'000'000'000;
  r.found.longest_gap_ns = 1'600'000'000;
  r.found.intervals.push_back({.scope = check::unserved_scope::all, .until_ns = 1'500'000'000});
  r.job.clients = 64;
  r.totals = interval();
  r.totals.counts[counter::granted] = 200;
  r.totals[series::service].record(1'010'000'000, 200);
  r.totals[series::release].record(505'000'000, 200);
  for (const std::uint64_t timeouts : {0U, 4U}) {
    r.totals.counts[counter::refused_deadline] = timeouts;
    r.probe = probe_finding{.lone_acquire = std::chrono::milliseconds{1000},
                            .lone_release = std::chrono::milliseconds{500}};
    EXPECT_NE(advice(), "bottleneck_stall") << timeouts;
    r.probe = probe_finding{.lone_acquire = std::chrono::milliseconds{1}};
    EXPECT_EQ(advice(), "bottleneck_stall") << timeouts;
  }
}

TEST_F(busy_clients, have_an_outage_although_the_host_stalled_during_it) {
  r.window_ns = 10'000'000'000;
  r.self.frozen.worst_share = 0.2;
  r.found.longest_gap_ns = 7'900'000'000;
  r.found.intervals.push_back({.scope = check::unserved_scope::all, .until_ns = 9'900'000'000});
  r.totals.counts[counter::refused_deadline] = 10;
  r.totals.failed_service.times.record(100'000'000, false, 10);
  for (const std::uint64_t grants : {0U, 1U, 2U}) {
    r.totals.counts[counter::granted] = grants;
    EXPECT_EQ(advice(), "bottleneck_no_grant") << grants;
  }
}

TEST_F(busy_clients, with_a_backlog_on_a_starved_machine_stay_valid) {
  r.job.loop = config::loop_kind::open;
  r.verdict.valid = r.verdict.saturated = true;
  r.verdict.reasons.push_back(restored_message("starved", {"1.9", "2", "9.00"}));
  r.self.unserved_share = 0.5;
  r.account = account_for_time(r);
  apply_shortfalls(r);
  r.bottleneck = find_bottleneck(r);
  EXPECT_EQ(advice(), "bottleneck_starved");
  EXPECT_TRUE(r.verdict.valid);
}

TEST_F(busy_clients, of_an_external_library_get_no_advice_if_they_slow_each_other_down) {
  r.client.emplace();
  r.server = {{"cpu_us.a", 100'000}};
  r.found.waits.add({1, {0, 0, 0, 1e6}}, 1'000'000, 8000);
  r.probe = probe_finding{.lone_acquire = std::chrono::microseconds{100}};
  EXPECT_EQ(advice(), "bottleneck_slower_under_load");
  r.probe = probe_finding{.lone_acquire = std::chrono::microseconds{900}};
  EXPECT_EQ(advice(), "bottleneck_clients");
}

TEST_F(busy_clients, have_no_hot_key_if_it_is_hardly_ever_held) {
  r.found.waits.add({1, {0, 1e4, 0, 1e7}}, 10'000'000, 8000);
  r.found.waits.contended = 8000;
  r.found.waits.handoffs = 80'000;
  r.found.waits.handoff_ns = 8e10;
  EXPECT_EQ(advice(), "bottleneck_unheld_keys");
}

TEST_F(busy_clients, get_no_promise_that_more_would_help_if_they_slow_each_other_down) {
  r.verdict.saturated = true;
  r.self.least_clients = 20;
  r.totals[series::service].reset();
  r.totals[series::service].record(40'000'000, 400);
  r.found.waits.add({1, {0, 0, 0, 4e7}}, 40'000'000, 400);
  r.probe = probe_finding{.lone_acquire = std::chrono::milliseconds{20}};
  EXPECT_EQ(advice(), "bottleneck_clients_slow_down");
}

TEST_F(busy_clients, wait_for_an_outage_if_a_fault_prolongs_one_hold) {
  r.job = config::parse_job(
      "load: {clients: 16}\nparticipants: 1\nstop: {duration: 3s}\nfaults: [{do: pause, who: "
      "holder, at: 1s, for: 2s}]\n",
      "job");
  r.window_ns = 3'000'000'000;
  r.found.longest_gap_ns = r.faults.emplace_back().blocked_ns = 2'000'000'000;
  r.totals[series::hold].record(1'000'000, 8000);
  r.totals[series::hold].record(2'000'000'000);
  r.totals[series::service].record(2'000'000'000, 15);
  EXPECT_EQ(advice(), "bottleneck_fault_outage");
}

TEST_F(busy_clients, are_limited_by_deadlocks_only_if_these_affect_the_run) {
  r.grants_in_all = 8000;
  r.server = {{"innodb_deadlocks", 5}};
  EXPECT_EQ(advice(), "bottleneck_server");
  r.totals.errors.add("Deadlock found when trying to get lock");
  EXPECT_EQ(advice(), "bottleneck_deadlocks");
}

TEST_F(busy_clients, have_no_slow_calls_if_only_the_probe_was_slow) {
  r.probe = probe_finding{.lone_acquire = std::chrono::milliseconds{8},
                          .lone_release = std::chrono::milliseconds{3}};
  r.totals[series::service].reset();
  r.totals[series::service].record(4'000'000, 8000);
  r.found.waits.add({1, {0, 0, 0, 4e6}}, 4'000'000, 8000);
  EXPECT_NE(advice(), "bottleneck_slow_acquire");
  r.totals[series::service].reset();
  r.totals[series::service].record(8'000'000, 8000);
  EXPECT_EQ(advice(), "bottleneck_slow_acquire");
}

TEST_F(busy_clients, have_a_hidden_pool_only_inside_a_library) {
  r.server = {{"cpu_us.a", 950'000}};
  r.found.waits.add({1, {0, 0, 0, 1e6}}, 1'000'000, 8000);
  r.found.waits.coupling.long_wait_ns = 9e9;
  r.found.waits.coupling.windows[0] = {100, 100, {100, 1}, {100, 1}};
  EXPECT_EQ(advice(), "bottleneck_server_cpu");
  r.client.emplace();
  EXPECT_EQ(advice(), "bottleneck_hidden_pool");
}

TEST_F(busy_clients, in_a_burst_that_cannot_fit_do_not_blame_a_starved_machine) {
  r.job = config::parse_job("load: {clients: 200, burst: 200}\nkeys: one\nhold: 10ms\nwait: 1s\n",
                            "job");
  r.verdict.reasons.push_back(restored_message("starved", {"1.9", "2", "9.00"}));
  r.found.grants = r.totals.counts[counter::refused_deadline] = 50;
  r.totals[series::hold].record(10'000'000, 50);
  EXPECT_EQ(advice(), "bottleneck_burst");
}

TEST_F(busy_clients, are_not_delayed_by_work_on_a_shard_that_they_do_not_use) {
  r.grants_in_all = 8000;
  r.totals[series::release].record(80'000'000, 100);
  r.server_did.work = {
      {work_kind::other_clients, work_effect::stalls_server, "EVAL", "a", 8, 640'000, 80'000}};
  r.server = {{"lock_calls.a", 8000}, {"lock_calls.b", 8000}};
  EXPECT_EQ(advice(), "bottleneck_other_client");
  r.server["lock_calls.a"] = 0;
  EXPECT_NE(advice(), "bottleneck_other_client");
}

TEST_F(busy_clients, have_kept_up_only_if_they_got_their_locks) {
  r.job.loop = config::loop_kind::open;
  EXPECT_EQ(advice(), "bottleneck_none");
  r.totals.counts[counter::refused_busy] = 8000;
  EXPECT_EQ(advice(), "bottleneck_not_granted");
}

}  // namespace
}  // namespace lockmark::run
