// How a job is divided among agents, and what they are told about its target.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>

#include "runner/agents/agents_inputs.hpp"
#include "runner/agents/agents_placement.hpp"
#include "runner/agents/passfile.hpp"

namespace lockmark::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

lock_kind lock_named(std::string_view name) {
  lock_kind lock{};
  lock.name = name;
  lock.connections = {};
  return lock;
}

// Instances, clients per instance and participants, on three agents with two free cores each.
std::vector<std::uint64_t> placed(const std::string& yaml,
                                  const lock_kind& lock = lock_named("redis/lua")) {
  config::job job = config::parse_job(yaml + "\nstop: {duration: 1s}\n", "test");
  place_on_agents(job, lock, {.agents = 3, .load_cores = 2});
  config::check_job(job);
  return {job.instances, job.clients, job.participants};
}

TEST(agents_placement, occupies_as_many_agents_as_possible) {
  EXPECT_THAT(placed("load: {instances: 1, clients: 1}"), ElementsAre(1, 1, 1));
  EXPECT_THAT(placed("load: {instances: 1, clients: 2}"), ElementsAre(2, 1, 2));
  EXPECT_THAT(placed("load: {instances: 1, clients: 16}"), ElementsAre(4, 4, 4));
  EXPECT_THAT(placed("load: {instances: 10}"), ElementsAre(10, 1, 6));
  EXPECT_THAT(placed("load: {instances: 10}\nparticipants: 2"), ElementsAre(10, 1, 3));
  EXPECT_THAT(placed("load: {instances: 10}\nparticipants: 8"), ElementsAre(10, 1, 8));
  EXPECT_THAT(placed("load: {instances: 10, threads: 4}"), ElementsAre(10, 1, 4));
}

TEST(agents_placement, keeps_clients_together_if_they_share_something) {
  const std::string job = "load: {instances: 1, clients: 16}";
  EXPECT_THAT(placed(job + "\nconnections: shared"), ElementsAre(1, 16, 1));
  EXPECT_THAT(placed(job + "\nconnections: pool(4)"), ElementsAre(1, 16, 1));
  lock_kind lock = lock_named("redis/redisson");
  lock.has = feature::server_wait;
  EXPECT_THAT(placed(job, lock), ElementsAre(1, 16, 1));
  lock = lock_named("zookeeper/sequential");
  lock.connections.per_client = "clients share a session";
  EXPECT_THAT(placed(job, lock), ElementsAre(1, 16, 1));
}

TEST(agents_placement, keeps_the_participants_that_faults_target) {
  EXPECT_THAT(placed("load: {instances: 2, clients: 4}\nparticipants: 2\n"
                     "faults: [{do: kill, who: holder, at: 100ms}]"),
              ElementsAre(2, 4, 2));
}

agents::run_inputs inputs_of(const std::string& url) {
  const lock_kind lock = lock_named("redis/lua");
  const workload_kind workload{};
  config::job job = config::default_job();
  job.participants = 1;
  resolved_target where;
  where.url = url;
  const run::process_pool_setup who{.job = job,
                                    .lock = lock,
                                    .workload = workload,
                                    .options = {},
                                    .run_id = "",
                                    .target_of = [&](std::uint32_t) { return url; }};
  return inputs_for_agents(who, where);
}

TEST(agents_inputs, only_local_addresses_are_relayed) {
  EXPECT_THAT(inputs_of("redis://192.0.2.1").targets[0].endpoints, IsEmpty());
  EXPECT_THAT(inputs_of("redis+independent://192.0.2.1,localhost:7,192.0.2.2").targets[0].endpoints,
              ElementsAre(agents::endpoint{.address = {"localhost", 7}}));
  EXPECT_EQ(inputs_of("postgres://%2Frun%2Fpg/db").targets[0].endpoints.at(0).socket_path(),
            "/run/pg/.s.PGSQL.5432");
}

TEST(agents_inputs, passwords_come_from_the_coordinator) {
  setenv("AGENTS_TEST_PASSWORD", "p@ss&/?", 1);
  const std::string url = inputs_of(
                              "redis+sentinel://me@192.0.2.1/main?"
                              "password-env=AGENTS_TEST_PASSWORD&"
                              "sentinel-password-env=AGENTS_TEST_PASSWORD")
                              .targets[0]
                              .url;
  unsetenv("AGENTS_TEST_PASSWORD");
  const auto target = config::parse_target(url);
  ASSERT_TRUE(target) << target.error().sentence;
  EXPECT_EQ(target->user, "me");
  EXPECT_EQ(target->password, "p@ss&/?");
  EXPECT_EQ(target->sentinel_password, "p@ss&/?");
}

TEST(passfile, each_server_keeps_its_own_password) {
  const passfile_login login{
      .hosts = {{"a", 1}, {"::1", 2}, {"c", 3}}, .database = "db", .user = "me"};
  EXPECT_EQ(matching_passfile("\\*:*:*:*:no\na:1:db:me:x\\:y:rest\n\\:\\:1:*:*:*:z\nc:3:db", login),
            "a:1:db:me:x\\:y\n\\:\\:1:2:db:me:z\n");
  EXPECT_EQ(matching_passfile("*:*:*:me:x", login), "*:*:db:me:x\n");
  EXPECT_EQ(matching_passfile("*:*:*:you:x", login), "");
}

TEST(agents_inputs, loopback_addresses_that_cannot_be_known_are_a_problem) {
  EXPECT_THAT(inputs_of("redis+cluster://127.0.0.1:7").relay_problem, HasSubstr("?nat="));
  EXPECT_THAT(inputs_of("postgres://192.0.2.1/x?hostaddr=127.0.0.1").relay_problem,
              HasSubstr("hostaddr"));
  const auto listed = inputs_of("redis+cluster://127.0.0.1:7?nat=127.0.0.1:8>127.0.0.1:8");
  EXPECT_EQ(listed.relay_problem, "");
  EXPECT_EQ(listed.targets[0].endpoints.size(), 2U);
}

}  // namespace
}  // namespace lockmark::cli
