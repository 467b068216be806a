// A coordinator that can check only about a third of its agents' events.
#include <gtest/gtest.h>

#include "drivers/memory/memory.hpp"
#include "harness/engine/agents/local_check.hpp"
#include "harness/engine/agents/testing/test_simulated_fleet.hpp"
#include "harness/engine/agents/wire/findings_codec.hpp"
#include "harness/measure/check/merge.hpp"
#include "workloads/workloads.hpp"

namespace lockmark::agents {
namespace {

class overloaded_fleet : public testing::Test {
 protected:
  run::findings run_load(std::int64_t breaks_every, duration for_1024_events) {
    // The reader looks at the clock whenever it can pause.
    const duration step = for_1024_events * check::merger::events_between_pauses / 1024;
    const auto now = [this, step] { return now_ += step; };
    fleet = std::make_unique<simulated_fleet>(
        memory::kinds().front(), workloads::mutex(),
        simulated_fleet::load{4, 50'000, 2000, breaks_every},
        run::reading_limits{
            .now = now, .slice = std::chrono::milliseconds{80}, .backlog_events = 100'000});
    for (int round = 0; round < 30; ++round) fleet->run_round();
    return fleet->finish();
  }

  std::unique_ptr<simulated_fleet> fleet;

 private:
  time_point now_;
};

TEST_F(overloaded_fleet, a_correct_lock_has_no_findings_and_every_grant_counts) {
  const run::findings found = run_load(0, std::chrono::milliseconds{10});
  EXPECT_GT(found.coverage.dropped_keys, 25'000U);
  EXPECT_FALSE(found.coverage.stopped_ns);
  EXPECT_EQ(found.certain_violations + found.possible_violations, 0U);
  EXPECT_TRUE(found.suspects.empty());
  EXPECT_EQ(found.grants, fleet->cycles());
  EXPECT_EQ(found.grants_by_client, std::vector<std::uint64_t>(4, fleet->cycles() / 4));
  EXPECT_NEAR(found.clients_in_flight, 3, 0.01);
  EXPECT_LT(found.longest_gap_ns, run::span_resolution_ns);
}

TEST_F(overloaded_fleet, a_broken_lock_is_caught_on_every_remaining_key) {
  const run::findings found = run_load(10, std::chrono::milliseconds{10});
  ASSERT_GT(fleet->wrong_grants_on_checked_keys(), 0U);
  EXPECT_GE(found.certain_violations, fleet->wrong_grants_on_checked_keys());
  EXPECT_LT(found.certain_violations, fleet->wrong_grants());
}

TEST_F(overloaded_fleet, a_coordinator_that_keeps_up_checks_every_key) {
  const run::findings found = run_load(10, std::chrono::milliseconds{1});
  EXPECT_FALSE(found.coverage.is_partial());
  EXPECT_EQ(found.certain_violations, fleet->wrong_grants());
}

TEST(overloaded_agent, reports_how_much_of_its_own_keys_it_has_checked) {
  using enum check::event_kind;
  const lock_kind lock = memory::kinds().front();
  const workload_kind workload = workloads::mutex();
  const run::process_pool_setup who{
      .job = config::parse_job(
          "load: {instances: 1, clients: 2}\nkeys: own\nstop: {duration: 1s}\n", "test.yaml"),
      .lock = lock,
      .workload = workload,
      .options = {},
      .run_id = "test",
      .target_of = {},
      .numbers = {0}};
  run::window measured;
  measured.start_ns = 0;
  measured.end_ns = 100;
  const real_clock clock;
  local_check local(who, measured, clock);
  const std::vector<check::event> events{{10, 0, 0, 0, began},
                                         {20, 0, 0, 0, granted},
                                         {30, 0, 0, 0, released},
                                         {50, 1, 1, 1, narrowed}};
  local.add(0, events, run::window::never);
  run::unchecked_attempts totals;
  totals.grants = 3;
  totals.clients.push_back({.number = 1, .grants = 3});
  local.add(totals);
  wire::Findings sent;
  const auto reported = local.step(true, false);
  if (!reported) FAIL() << "the agent reported no findings";
  write_findings(*reported, sent);
  EXPECT_EQ(measured.sample.limit, 1U) << "the other participants follow";

  run::findings all;
  all.grants_by_client.resize(2);
  const auto as_it_is = [](std::int64_t ns) { return ns; };
  run::add_local_findings(all, {read_findings(sent, 2, 2, as_it_is)}, who.job.keys, measured);
  EXPECT_EQ(all.grants, 4U);
  EXPECT_EQ(all.coverage.narrowed_ns, 50);
  EXPECT_EQ(all.coverage.dropped_keys, 1U);
  EXPECT_DOUBLE_EQ(all.coverage.grant_share(), 0.25);
  EXPECT_DOUBLE_EQ(all.coverage.key_time_share, 0.75);
}

TEST(findings_codec, moves_the_times_of_an_interval_to_our_clock_but_not_its_lengths) {
  run::local_findings theirs;
  theirs.found.intervals.push_back({.scope = check::unserved_scope::client,
                                    .key = 1,
                                    .client = 1,
                                    .from_ns = 10,
                                    .until_ns = 30,
                                    .waited_ns = 15,
                                    .denials = 3});
  theirs.found.grants_by_client.resize(2);
  wire::Findings sent;
  write_findings(theirs, sent);
  const auto ours = read_findings(sent, 2, 2, [](std::int64_t ns) { return ns + 100; });
  const check::unserved_interval& i = ours.found.intervals.at(0);
  EXPECT_EQ(std::tuple(i.scope, i.key, i.client),
            std::tuple(check::unserved_scope::client, 1U, 1U));
  EXPECT_EQ(std::tuple(i.from_ns, i.until_ns, i.served_ns), std::tuple(110, 130, 0));
  EXPECT_EQ(std::tuple(i.waited_ns, i.denials), std::tuple(15, 3));
}

}  // namespace
}  // namespace lockmark::agents
