// A result is green only if the requested experiment took place, and whenever that is enough.
#include <gmock/gmock.h>
#include <poll.h>

#include <algorithm>
#include <csignal>

#include "tests/agents/agents_fixture.hpp"

namespace lockmark::cli {
namespace {

using testing::HasSubstr;
using testing::Not;

class validity_cli : public agents_fixture {
 protected:
  std::vector<std::string> command(std::vector<std::string> words) const {
    if (std::ranges::count(words, "--on") == 0) {
      words.insert(words.end(), {"--on", servers->target()});
    }
    words.insert(words.end(), {"--out", (dir_ / "runs").string(), "--junit", dir_ / "junit.xml",
                               "--set", "floor=0s", "--set", "warmup=0s"});
    return lockmark(std::move(words));
  }
  ended finished(std::vector<std::string> words) const {
    return program(command(std::move(words)), dir_.path()).wait(run_limit);
  }
  std::string junit() const { return read_text(dir_ / "junit.xml"); }

  // Stops lockmark for 150 ms, as a busy host would.
  ended with_a_stall(const std::string& limit) const {
    program p(
        command({"run", "open_rate", "--rate", "100", "--duration", "4s", "--require", limit}),
        dir_.path());
    EXPECT_TRUE(p.says("measuring")) << p.err();
    p.signal(SIGSTOP);
    poll(nullptr, 0, 150);
    p.signal(SIGCONT);
    return p.wait(run_limit);
  }
};

#if WITH_AGENTS
// With all three agents, the key is overloaded and the limit fails. Two agents would meet it.
TEST_F(validity_cli, a_lost_agent_cannot_make_a_limit_pass) {
  program c(
      command({"run", "hot_lock", "--hold", "20ms", "--rate", "51/s", "--duration", "6s",
               "--require", "p90<500ms", "--agents", "3", "--invitation", dir_ / "invitation"}),
      dir_.path());
  const program one = agent(c, "one");
  const program two = agent(c, "two");
  const program three = agent(c, "three");
  ASSERT_TRUE(c.says("measuring")) << c.err();
  three.signal(SIGKILL);
  const ended e = c.wait(run_limit);
  EXPECT_EQ(e.status, 3) << e.out << e.err;
  EXPECT_EQ(result()["verdict"]["incomplete"], true);
  EXPECT_THAT(result()["verdict"]["reasons"][0].get<std::string>(), HasSubstr("agent three on "));
  EXPECT_THAT(junit(), HasSubstr("<error"));
}
#endif

// Long holds keep 600 clients busy at a rate that needs little CPU time.
TEST_F(validity_cli, an_open_loop_gets_the_clients_that_its_rate_needs) {
  const ended e = finished({"run", "many_keys", "--on", "memory:", "--rate", "2000/s", "--hold",
                            "300ms", "--duration", "4s", "--set", "load.backlog=4000"});
  EXPECT_TRUE(passed_or_noisy(e));
  EXPECT_THAT(e.err, HasSubstr("lockmark: using "));
  const auto r = result();
  EXPECT_GT(r["run"]["instances"].get<int>() * r["run"]["clients_per_instance"].get<int>(), 600);
  EXPECT_EQ(r["counts"]["dropped"], 0);
  EXPECT_GT(r["tps"], 1500);
}

TEST_F(validity_cli, the_clients_also_cover_the_latency_of_the_lock) {
  finished({"run", "many_keys", "--rate", "500/s", "--hold", "0s", "--set", "rtt=100ms",
            "--connections", "shared", "--duration", "1s"});
  EXPECT_GT(result()["run"]["clients_per_instance"], 100 / 4);
  EXPECT_EQ(result()["success_rate"], 1);
}

TEST_F(validity_cli, a_fixed_number_of_clients_that_is_too_small_is_named_before_the_run) {
  const ended e = finished({"run", "many_keys", "--on", "memory:", "--rate", "20000/s", "--hold",
                            "30ms", "--clients", "64", "--duration", "1s"});
  EXPECT_EQ(e.status, 3) << e.out << e.err;
  EXPECT_LT(e.err.find("64 clients cannot deliver"), e.err.find("measuring")) << e.err;
  const auto r = result();
  EXPECT_EQ(r["verdict"]["saturated"], false);
  EXPECT_EQ(r["verdict"]["bottleneck"]["kind"], "clients");
  EXPECT_NEAR(r["success_rate"].get<double>(), r["counts"]["granted"].get<double>() / 20000, 0.03);
}

TEST_F(validity_cli, an_upper_limit_passes_on_a_noisy_host) {
  const ended e = with_a_stall("p99<900ms");
  EXPECT_EQ(e.status, 0) << e.out << e.err;
  EXPECT_GT(result()["verdict"]["noise"]["stalls_ns"], 100'000'000);
  EXPECT_THAT(e.out, HasSubstr("PASSED: every limit was met"));
  EXPECT_THAT(junit(), Not(HasSubstr("<error")));
}

TEST_F(validity_cli, a_limit_that_noise_may_have_broken_is_undecided) {
  const ended e = with_a_stall("max<100ms");
  EXPECT_EQ(e.status, 3) << e.out << e.err;
  EXPECT_THAT(e.out, HasSubstr("UNDECIDED: --require max<100ms"));
}

TEST_F(validity_cli, a_limit_that_noise_may_have_met_is_undecided) {
  EXPECT_EQ(with_a_stall("max>100ms").status, 3);
}

TEST_F(validity_cli, an_overloaded_key_fails_its_limit_and_the_saved_run_says_so) {
  const ended e = finished({"run", "hot_lock", "--rate", "1000", "--set", "load.backlog=0",
                            "--duration", "2s", "--require", "p50<2s"});
  EXPECT_EQ(e.status, 1) << e.out << e.err;
  const std::string folder = only_folder(dir_ / "runs").string();
  EXPECT_THAT(run(dir_.path(), {"report", folder, "--format", "junit"}).out, HasSubstr("<failure"));
  for (const char* format : {"text", "md", "html"}) {
    EXPECT_THAT(run(dir_.path(), {"report", folder, "--format", format}).out, HasSubstr("FAILED"))
        << format;
  }
}

TEST_F(validity_cli, the_gate_does_not_pass_a_limit_on_violations_without_a_test) {
  const ended e =
      finished({"gate", "one_client", "--metrics", "commands_per_acquire", "--baseline",
                "lock=redis/lua", "--candidate", "lock=redis/lua", "--fail", "violations>0"});
  EXPECT_EQ(e.status, 3) << e.out << e.err;
}

TEST_F(validity_cli, a_limit_on_violations_needs_a_test_of_mutual_exclusion) {
  const ended e = finished({"run", "one_client", "--duration", "1s", "--fail", "violations>0"});
  EXPECT_EQ(e.status, 3) << e.out << e.err;
  EXPECT_THAT(junit(), HasSubstr("<error"));
}

TEST_F(validity_cli, a_scenario_that_ends_before_its_fault_is_not_safe) {
  const ended e = finished({"faults", "holder_killed", "--locks", "redis/lua", "--on",
                            "local:redis", "--set", "faults.1.at=20s", "--duration", "1s"});
  EXPECT_EQ(e.status, 3) << e.out << e.err;
  EXPECT_THAT(e.out, HasSubstr("the fault was not injected"));
  EXPECT_THAT(e.out, Not(HasSubstr("safe in")));
}

TEST_F(validity_cli, a_stopped_server_gets_one_short_explanation) {
  const auto own = local::cluster::start("redis");
  const auto port = std::to_string(config::parse_target(own.target())->hosts.at(0).port);
  program p(command({"run", "hot_lock", "--on", own.target(), "--duration", "60s", "--set",
                     "give_up_after=1s"}),
            dir_.path());
  ASSERT_TRUE(p.says("measuring", 2)) << p.err();
  output_of({"redis-cli", "-p", port, "shutdown", "nosave"}, dir_.path());
  const ended e = p.wait(run_limit);
  EXPECT_EQ(e.status, 2) << e.out << e.err;
  EXPECT_THAT(e.out, HasSubstr("ERROR: no server at"));
  EXPECT_LE(std::ranges::count(e.out, '\n'), 12) << e.out;
  EXPECT_EQ(result()["verdict"]["bottleneck"]["kind"], "outage");
}

}  // namespace
}  // namespace lockmark::cli
