// The STUCK and error verdicts in every command, with a defective client of a real Redis.
#include <gmock/gmock.h>

#include <csignal>

#include "tests/agents/agents_fixture.hpp"

namespace lockmark::cli {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using words = std::vector<std::string>;

class verdict_cli : public agents_fixture {
 protected:
  static std::string client(const std::string& defect) {
    return "options.command=python3 " DEFECTIVE_LOCK " " + defect;
  }
  static words with(words command, const words& settings) {
    for (const std::string& s : settings) command.insert(command.end(), {"--set", s});
    return command;
  }
  static words light(words command, const std::string& defect) {
    return with(std::move(command),
                {"lock=exec/lock", client(defect), "load.instances=2", "load.clients=1",
                 "wait=300ms", "lease=500ms", "hold=10ms", "warmup=0s", "floor=0s",
                 "command_timeout=5s", "session_timeout=1s", "probe=false"});
  }
  static words brief(words command, const std::string& defect) {
    return with(light(std::move(command), defect), {"stop.duration=1s", "stop.at_most=1s"});
  }
  words on_redis(words command) const {
    command.insert(command.end(), {"--on", servers->target(), "--out", (dir_ / "runs").string()});
    return command;
  }
  words faults(const std::string& scenario, const std::string& lock) const {
    return with({"faults", scenario, "--locks", lock, "--topologies", "redis", "--quiet", "--out",
                 (dir_ / "runs").string()},
                {"wait=300ms", "stop.duration=2s", "load.instances=2", "participants=2"});
  }
  void expect_in_every_report(const std::string& text) const {
    for (const char* format : {"text", "md", "json", "csv", "junit", "html"}) {
      EXPECT_THAT(report(format), HasSubstr(text)) << format;
    }
  }
  std::string report(const char* format) const {
    return run(dir_.path(), {"report", only_folder(dir_ / "runs").string(), "--format", format})
        .out;
  }
  void expect_stuck(const words& command) const {
    const ended e = run(dir_.path(), command);
    EXPECT_EQ(e.status, 1) << e.out << e.err;
    EXPECT_THAT(e.out + e.err, HasSubstr("STUCK"));
  }
};

TEST_F(verdict_cli, a_leaked_lock_is_stuck_in_every_report) {
  expect_stuck(brief(on_redis({"run", "contended"}), "leak"));
  EXPECT_EQ(result()["verdict"]["stuck"], true);
  EXPECT_EQ(result()["verdict"]["progress"]["keys"].at(0)["allowed_ns"], 500'000'000);
  EXPECT_EQ(left_behind(), "");
  expect_in_every_report("STUCK: key 0");
  EXPECT_THAT(report("junit"), HasSubstr("type=\"stuck\""));
}

TEST_F(verdict_cli, errors_of_participants_are_in_every_report) {
  const ended e =
      run(dir_.path(), with(brief(on_redis({"run", "contended"}), "doubt"), {"participants=2"}));
  EXPECT_EQ(e.status, 3) << e.err;
  const auto verdict = result()["verdict"];
  EXPECT_EQ(verdict["errors"]["many"], true);
  EXPECT_EQ(verdict["progress"]["state"], "ok");
  expect_in_every_report(verdict["errors"]["texts"].at(0)["text"]);
}

TEST_F(verdict_cli, a_token_that_returns_after_a_release_in_doubt_is_no_violation) {
  run(dir_.path(), with(brief(on_redis({"run", "contended"}), "token"), {"participants=2"}));
  EXPECT_GT(result()["verdict"]["errors"]["total"], 0);
  EXPECT_GT(result()["cost_per_acquire"]["grants"], 1);
  EXPECT_EQ(result()["verdict"]["violations"], 0);
}

TEST_F(verdict_cli, ctrl_c_ends_the_probe_and_cleans_up) {
  program p(lockmark(with(brief(on_redis({"run", "contended"}), "leak"), {"lease=40s"})),
            dir_.path());
  ASSERT_TRUE(p.says("probing")) << p.err();
  p.signal(SIGINT);
  EXPECT_EQ(p.wait(20s).status, 3);
  EXPECT_EQ(result()["verdict"]["progress"]["state"], "unconfirmed");
  EXPECT_EQ(left_behind(), "");
}

TEST_F(verdict_cli, table_fails) {
  expect_stuck(brief(
      on_redis({"table", "--locks", "exec/lock", "--scenarios", "contended", "--repeats", "1"}),
      "leak"));
}

TEST_F(verdict_cli, gate_fails) {
  // Both sides leak. With this seed, the candidate runs first.
  expect_stuck(light(
      on_redis({"gate", "contended", "--block", "1s", "--seed", "1", "--candidate", "hold=11ms"}),
      "leak"));
}

TEST_F(verdict_cli, capacity_fails) {
  expect_stuck(
      light(on_redis({"capacity", "open_rate", "--slo", "p99<200ms", "--probe", "4s"}), "leak"));
}

TEST_F(verdict_cli, faults_fails) {
  expect_stuck(with(faults("work_outlives_lease", "exec/lock"),
                    {client("leak"), "hold=10ms", "probe=false"}));
}

TEST_F(verdict_cli, setnx_after_a_crash_is_expected) {
  const ended e = run(dir_.path(), with(faults("holder_killed", "redis/setnx"), {"hold=10s"}));
  EXPECT_EQ(e.status, 0) << e.err;
  EXPECT_THAT(e.out, HasSubstr("stuck, as expected"));
}

TEST_F(verdict_cli, faults_exits_3_with_the_reason_if_a_run_cannot_finish) {
  const ended e = run(dir_.path(), with(faults("work_outlives_lease", "exec/lock"),
                                        {client("crash"), "hold=500ms", "probe=false"}));
  EXPECT_EQ(e.status, 3) << e.err;
  EXPECT_THAT(e.out, HasSubstr("could not finish: "));
  EXPECT_THAT(read_text(dir_ / "runs" / "faults.md"), HasSubstr("could not finish: "));
}

#if WITH_AGENTS
TEST_F(verdict_cli, a_lock_leaked_by_an_agent_is_stuck) {
  program c = coordinator(1, brief({}, "leak"));
  const program one = agent(c, "one");
  EXPECT_EQ(c.wait(run_limit).status, 1) << c.err();
  EXPECT_EQ(result()["verdict"]["stuck"], true);
}

TEST_F(verdict_cli, errors_of_an_agent_reach_the_coordinator) {
  program c = coordinator(1, brief({}, "doubt"));
  const program one = agent(c, "one");
  EXPECT_EQ(c.wait(run_limit).status, 3) << c.err();
  EXPECT_EQ(result()["verdict"]["errors"]["many"], true);
}

TEST_F(verdict_cli, merge_fails) {
  program c = coordinator(1, light({"--duration", "60s"}, "leak"));
  program one = agent(c, "one");
  ASSERT_TRUE(c.says("measuring", 6)) << c.err();
  c.signal(SIGKILL);
  one.wait(30s);
  expect_stuck(
      {"merge", only_folder(dir_ / "parts").string(), "--out", (dir_ / "merged").string()});
}
#endif

}  // namespace
}  // namespace lockmark::cli
