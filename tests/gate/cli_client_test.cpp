// The gate on a user's project: two builds of a client, its commit, and the history.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>

#include "tests/support/test_program.hpp"

namespace lockmark::cli {
namespace {

using testing::AllOf;
using testing::HasSubstr;

class gated_project : public testing::Test {
 protected:
  // Runs a shell command in the project, without the variables of a CI system.
  ended shell(const std::string& command) const {
    const std::string script = fmt::format("cd '{}' && lockmark='{}' && {}", dir_.path().string(),
                                           lockmark({}).front(), command);
    return program({"/usr/bin/env", "-i", fmt::format("PATH={}", std::getenv("PATH")),
                    "XDG_RUNTIME_DIR=" + dir_.path().string(), "/bin/sh", "-c", script},
                   dir_.path())
        .wait(std::chrono::minutes{10});
  }

  static std::string client(const char* side, const char* delay_s) {
    return fmt::format(
        "--{0} \"options.command='python3 {1}/tests/gate/slow_lock.py {2} {0}.starts'\"", side,
        LOCKMARK_SOURCE, delay_s);
  }

  std::ptrdiff_t starts_of(const char* side) const {
    return std::ranges::count(read_text(dir_ / fmt::format("{}.starts", side)), '\n');
  }

  static constexpr const char* short_gate =
      "$lockmark gate one_client --on local:redis --set lock=exec/lock --quiet --set floor=0s "
      "--set warmup=50ms --set stop.duration=100ms --set stop.samples=12 --set probe=false ";
  scratch dir_;
};

TEST_F(gated_project, a_slower_client_fails_and_both_clients_restart_for_each_round) {
  const ended e = shell(fmt::format("{} {} {} --metrics P50 --tolerate p50=6%", short_gate,
                                    client("baseline", "0.005"), client("candidate", "0.03")));
  EXPECT_EQ(e.status, 1) << e.out << e.err;
  EXPECT_THAT(e.out, testing::ContainsRegex("p50 is [^\n]* times slower"));
  const auto session = read_json(only_folder(dir_ / "runs") / "gate.json");
  EXPECT_LT(session.at("pairs"), 40);
  EXPECT_GE(starts_of("baseline"), session.at("rounds"));
  EXPECT_GE(starts_of("candidate"), session.at("rounds"));
}

// The candidate makes two attempts in a second, and a median needs more.
TEST_F(gated_project, a_client_that_cannot_fill_its_blocks_is_a_regression) {
  const ended e =
      shell(fmt::format("{} {} {} --set stop.at_most=1s", short_gate + std::string("--quick"),
                        client("baseline", "0"), client("candidate", "0.5")));
  EXPECT_EQ(e.status, 1) << e.out << e.err;
  EXPECT_THAT(e.out, AllOf(HasSubstr("p50 is at least"), HasSubstr("too slow to fill"),
                           HasSubstr("stopped early")));
  EXPECT_LE(read_json(only_folder(dir_ / "runs") / "gate.json").at("rounds"), 5);
}

TEST_F(gated_project, a_client_that_hangs_is_a_regression) {
  const ended e = shell(fmt::format("{} {} {} --quick --set give_up_after=2s", short_gate,
                                    client("baseline", "0"), client("candidate", "100000")));
  EXPECT_EQ(e.status, 1) << e.out << e.err;
  EXPECT_THAT(e.out, AllOf(HasSubstr("REGRESSION"), HasSubstr("the lock client hangs")));
}

// The adapter from the manual, and a copy that sends a PING before each acquire.
TEST_F(gated_project, an_added_round_trip_fails_in_a_few_pairs_of_one_process) {
  const ended e = shell(fmt::format(
      "{0}/tests/gate/write_client same >same.py && {0}/tests/gate/write_client ping >ping.py && "
      "$lockmark gate one_client --on local:redis --quiet --quick --baseline client=same.py "
      "--candidate client=ping.py",
      LOCKMARK_SOURCE));
  EXPECT_EQ(e.status, 1) << e.out << e.err;
  EXPECT_THAT(e.out, HasSubstr("6 server commands per lock, up from 5"));
  const auto session = read_json(only_folder(dir_ / "runs") / "gate.json");
  EXPECT_LE(session.at("pairs"), 8);
  EXPECT_LT(session.at("rounds"), session.at("pairs"));
  EXPECT_EQ(session.at("identical"), false);
}

TEST_F(gated_project, identical_sides_are_measured_and_reported_as_such) {
  const ended e = shell(
      "$lockmark gate one_client --on memory: --baseline hold=5ms --candidate hold=5ms --quiet "
      "--block 500ms --set warmup=0s --metrics commands_per_acquire");
  EXPECT_THAT(e.out, AllOf(HasSubstr("the two sides are identical"), HasSubstr("1 pair")));
}

// The candidate is a lockmark whose run reports that a host was lost.
TEST_F(gated_project, an_incomplete_side_is_invalid) {
  std::ofstream(dir_ / "lose_host.py") << R"(import glob, json, os
path = max(glob.glob("runs/*/*/run.json"), key=os.path.getmtime)
run = json.load(open(path))
run["verdict"].update(valid=False, incomplete=True, reasons=["host b was lost"], messages=[])
json.dump(run, open(path, "w"))
)";
  std::ofstream(dir_ / "side") << fmt::format(
      "#!/bin/sh\n'{}' \"$@\" </dev/null\npython3 lose_host.py\n", lockmark({}).front());
  const ended e = shell(
      "chmod +x side && $lockmark gate one_client --on memory: --candidate with=side --quiet "
      "--block 500ms --set hold=5ms --set warmup=0s --metrics commands_per_acquire");
  EXPECT_EQ(e.status, 3) << e.out << e.err;
  EXPECT_THAT(e.out, AllOf(HasSubstr("gate one_client: INVALID"), HasSubstr("host b was lost")));
}

TEST_F(gated_project, both_sides_restart_if_one_cannot_keep_running) {
  std::ofstream(dir_ / "side") << fmt::format("#!/bin/sh\nexec '{}' \"$@\" </dev/null\n",
                                              lockmark({}).front());
  const ended e = shell(fmt::format(
      "chmod +x side && {} --baseline with=side {} {} --metrics acquire_p50 --fail 'max>1ns'",
      short_gate, client("baseline", "0.001"), client("candidate", "0.001")));
  ASSERT_THAT(e.status, testing::AnyOf(1, 3)) << e.out << e.err;
  const auto session = read_json(only_folder(dir_ / "runs") / "gate.json");
  EXPECT_GE(starts_of("baseline"), session.at("pairs"));
  EXPECT_GE(starts_of("candidate"), session.at("pairs"));
}

TEST_F(gated_project, a_side_that_starts_no_run_may_be_too_old) {
  std::ofstream(dir_ / "side") << "#!/bin/sh\necho \"lockmark: no $LOCKMARK_TARGET\" >&2\nexit 2\n";
  const ended e =
      shell("chmod +x side && $lockmark gate one_client --on memory: --baseline with=side");
  EXPECT_EQ(e.status, 2);
  EXPECT_THAT(e.err, AllOf(HasSubstr("no memory:"), HasSubstr("before 1.0.0, upgrade it")));
}

TEST_F(gated_project, a_violation_counts_even_in_a_block_that_is_too_short_to_compare) {
  const ended e = shell(
      "$lockmark gate contended --on memory: --quiet --set hold=1ms --set warmup=0s "
      "--baseline lock=memory/lock --candidate 'lock=faulty/lock options.two_holders=2 "
      "stop.samples=40 stop.duration=0s hold=50ms'");
  EXPECT_EQ(e.status, 1) << e.out << e.err;
  EXPECT_THAT(e.out, HasSubstr("NOT HELD"));
}

TEST_F(gated_project, blocks_are_long_enough_for_the_faults_of_a_job) {
  std::ofstream(dir_ / "side") << "#!/bin/sh\necho \"$@\" >arguments\nexit 2\n";
  const auto arguments_for = [this](const char* job) {
    shell(
        fmt::format("chmod +x side && $lockmark gate {} --on redis://127.0.0.1:1 "
                    "--baseline with=side --candidate with=side",
                    job));
    return read_text(dir_ / "arguments");
  };
  EXPECT_THAT(arguments_for("one_client"), HasSubstr("stop.duration=200ms"));
  EXPECT_THAT(arguments_for("contended"), HasSubstr("stop.duration=1s"));
  EXPECT_THAT(arguments_for("faults/holder_killed"), HasSubstr("stop.duration=10s"));
  EXPECT_THAT(arguments_for("outage --quick"), HasSubstr("stop.duration=12s"));
}

TEST_F(gated_project, the_history_has_the_users_commit_and_a_trend) {
  const std::string gate =
      "$lockmark gate one_client --on memory: --candidate lease=20s --block 500ms --quiet --set "
      "hold=5ms --set warmup=0s --metrics commands_per_acquire --history history.jsonl";
  const ended e = shell(fmt::format(
      "git init -q && git -c user.name=a -c user.email=a@example.org commit -qm a --allow-empty && "
      "git rev-parse HEAD >head; {0}; GITHUB_SHA=from-ci {0}; "
      "GITHUB_SHA=from-ci {0} --commit from-flag --bencher-json b.json --benchmark-json g.json",
      gate));
  const auto history =
      nlohmann::json::parse(shell("$lockmark report history.jsonl --format json").out);
  ASSERT_EQ(history.size(), 3U) << e.err;
  EXPECT_EQ(history[0].at("commit").get<std::string>() + "\n", read_text(dir_ / "head"));
  EXPECT_EQ(history[1].at("commit"), "from-ci");
  EXPECT_EQ(history[2].at("commit"), "from-flag");
  EXPECT_EQ(read_json(dir_ / "g.json").at(0).at("value"), 2);
  EXPECT_TRUE(read_json(dir_ / "b.json").contains("one_client/commands_per_acquire"));
  EXPECT_THAT(shell("$lockmark report history.jsonl").out,
              AllOf(HasSubstr("███"), HasSubstr("from-flag")));
  EXPECT_THAT(shell("echo '{damaged' >>history.jsonl; $lockmark report history.jsonl").err,
              HasSubstr("history.jsonl:4: skipped"));
  EXPECT_THAT(shell("$lockmark report history.jsonl --format html").out, HasSubstr("<svg"));
}

}  // namespace
}  // namespace lockmark::cli
