// The gate and limits from a user's view: on real Redis, briefly. results/compare/gate.sh makes
// long series of the same.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "deploy/local/cluster.hpp"
#include "tests/support/test_servers.hpp"

namespace lockmark::cli {
namespace {

using namespace std::chrono_literals;
using testing::AllOf;
using testing::AnyOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;
namespace fs = std::filesystem;
using words = std::vector<std::string>;

class gate_command : public testing::Test {
 protected:
  std::string out(std::string_view name = "runs") const { return (dir_ / name).string(); }
  ended gate(words arguments) const {
    words all{"gate"};
    all.insert(all.end(), arguments.begin(), arguments.end());
    all.insert(all.end(), {"--out", out()});
    return run(dir_.path(), all, 240s);
  }
  void expect_error(const words& arguments, const char* sentence) const {
    const ended e = gate(arguments);
    EXPECT_EQ(e.status, 2) << e.out;
    EXPECT_THAT(e.err, AllOf(is_one_sentence(), HasSubstr(sentence)));
  }
  scratch dir_;
};

// Short runs that continue after a stall until they have enough attempts for a median.
words short_runs(const std::string& on) {
  words all{"uncontended", "--on", on, "--quiet"};
  for (const char* set :
       {"lock=redis/set_nx_px", "load.instances=2", "warmup=0s", "floor=0s", "wait=10s",
        "command_timeout=10s", "stop.duration=500ms", "stop.samples=24", "stop.at_most=20s"}) {
    all.insert(all.end(), {"--set", set});
  }
  return all;
}

words operator+(words a, const words& b) {
  a.insert(a.end(), b.begin(), b.end());
  return a;
}

// A lock that sends one command more: one pair shows it, and so does every output.
TEST_F(gate_command, sees_one_more_command_in_one_pair) {
  const auto servers = local::cluster::start("redis");
  const std::string junit = out("gate.xml"), history = out("history.jsonl"), csv = out("otava.csv");
  const ended e = gate({"uncontended", "--on", servers.target(), "--set", "lock=redis/set_nx_px",
                        "--candidate", "options.release=compare_then_del", "--quick", "--junit",
                        junit, "--history", history, "--otava", csv, "--format", "md"});
  EXPECT_EQ(e.status, 1) << e.err;
  EXPECT_THAT(e.out, AllOf(HasSubstr("REGRESSION"), HasSubstr("| commands | 2.000 | "
                                                              "3.000 | +50 % | exact |")));
  const auto session = read_json(only_folder(out()) / "gate.json");
  EXPECT_EQ(session.at("pairs"), 1);
  EXPECT_EQ(session.at("verdict"), "REGRESSION");
  EXPECT_THAT(e.out, HasSubstr("n/a (1 pair)"));
  EXPECT_THAT(e.err, AllOf(HasSubstr("pair 1: "), Not(HasSubstr("pair 1 of"))));
  EXPECT_EQ(output_of({"xmllint", "--xpath", "string(//testsuite/@failures)", junit}, dir_.path()),
            "3\n");
  const auto line = nlohmann::json::parse(read_text(history));
  EXPECT_EQ(line.at("verdict"), "REGRESSION");
  EXPECT_EQ(line.at("seed"), session.at("seed"));
  EXPECT_THAT(e.err, HasSubstr(fmt::format("seed {}\n", session.at("seed").dump())));
  EXPECT_THAT(line.at("order"), AnyOf("b", "c"));
  EXPECT_THAT(read_text(csv), StartsWith("time,commit,job,candidate,verdict,acquire_p50,"));
}

// Without --seed each session draws its own; both runs of a pair have the same load.
TEST_F(gate_command, draws_a_seed_for_both_sides_of_a_pair) {
  const auto servers = local::cluster::start("redis");
  words job{"gate", "uncontended", "--on", servers.target(), "--quiet", "--block", "500ms"};
  for (const char* set : {"lock=redis/set_nx_px", "warmup=0s", "floor=0s"}) {
    job.insert(job.end(), {"--set", set});
  }
  job.insert(job.end(), {"--baseline", "lease=20s", "--metrics", "commands_per_acquire"});
  std::vector<std::uint64_t> seeds;
  for (const std::string_view name : {"one", "two"}) {
    const ended e = run(dir_.path(), job + words{"--out", out(name)}, 60s);
    ASSERT_TRUE(passed_or_noisy(e));
    const fs::path folder = only_folder(out(name));
    const auto session = read_json(folder / "gate.json");
    seeds.push_back(session.at("seed").get<std::uint64_t>());
    for (const char* side : {"baseline", "candidate"}) {
      const auto made = session.at("runs")[0].at(side).get<std::string>();
      EXPECT_THAT(read_text(folder / made / "job.yaml"),
                  HasSubstr(fmt::format("seed: {}\n", seeds.back() + 1)));
    }
  }
  EXPECT_NE(seeds[0], seeds[1]);
}

// The long round trip on both sides makes scheduling noise a small part of the acquire time.
TEST_F(gate_command, passes_a_server_against_itself) {
  const auto servers = local::cluster::start("redis");
  const ended e =
      gate(short_runs(servers.target()) + words{"--candidate", "lease=20s", "--set", "rtt=100ms",
                                                "--metrics", "acquire_p50,success_rate"});
  EXPECT_EQ(e.status, 0) << e.out << e.err;
  EXPECT_THAT(e.out, StartsWith("gate uncontended: PASS\n"));
  EXPECT_THAT(e.out, testing::HasSubstr("  - note: mutual exclusion was not tested"));
}

// Behind proxies on both sides; the candidate's delay every byte.
TEST_F(gate_command, finds_a_delay) {
  const auto servers = local::cluster::start("redis");
  const ended e =
      gate(short_runs(servers.target()) +
           words{"--baseline", "rtt=1ms", "--candidate", "rtt=20ms", "--metrics", "acquire_p50"});
  EXPECT_EQ(e.status, 1) << e.out << e.err;
  EXPECT_THAT(e.out, AllOf(StartsWith("gate uncontended: REGRESSION\n"),
                           testing::ContainsRegex("p50 is (worse by|[^\n]* times slower)")));
}

// On the same machine the gate fails, on another one it only warns; a run of another job is
// refused.
TEST_F(gate_command, takes_a_stored_run_as_baseline) {
  const auto servers = local::cluster::start("redis");
  const words job{"uncontended", "--on", servers.target(), "--set", "lock=redis/set_nx_px"};
  const ended first = run(dir_.path(), words{"run"} + job +
                                           words{"--set", "stop.duration=1s", "--set",
                                                 "stop.at_most=1s", "--out", out("stored")});
  ASSERT_TRUE(passed_or_noisy(first));
  const fs::path stored = only_folder(out("stored"));
  auto content = read_json(stored / "run.json");
  content["verdict"]["valid"] = true;  // even if the machine stalled; counts are exact anyway
  std::ofstream(stored / "run.json") << content;
  const words against{"--quick", "--quiet", "--against", stored.string()};
  const words worse{"--candidate", "options.release=compare_then_del"};
  const ended same = gate(job + against + worse);
  EXPECT_EQ(same.status, 1) << same.out << same.err;

  expect_error(job + against + words{"--set", "hold=1ms"},
               "hold is 0s in the stored run but 1ms in this job");

  content["provenance"]["host"]["name"] = "another";
  std::ofstream(stored / "run.json") << content;
  const ended other = gate(job + against + worse);
  EXPECT_EQ(other.status, 0) << other.out << other.err;
  EXPECT_THAT(other.out,
              AllOf(StartsWith("gate uncontended: WARNING\n"), HasSubstr("from another machine")));

  content["schema_version"] = "2.0";
  std::ofstream(stored / "run.json") << content;
  expect_error(job + against + worse,
               "has schema_version 2.0, but this version of lockmark reads only 1.x");
}

// Each run is a process of its own; its password is on no command line and in no file.
TEST_F(gate_command, keeps_passwords_to_itself) {
  const auto servers = local::cluster::start("mysql");
  const auto target = config::parse_target(servers.target());
  ASSERT_TRUE(target);
  ASSERT_FALSE(target->password.empty());
  const ended e =
      gate({"uncontended", "--on", servers.target(), "--set", "lock=mysql/for_update", "--baseline",
            "lease=20s", "--block", "500ms", "--metrics", "commands_per_acquire"});
  EXPECT_TRUE(passed_or_noisy(e));
  EXPECT_THAT(e.out + e.err, Not(HasSubstr(target->password)));
  EXPECT_THAT(files_with(out(), target->password), testing::IsEmpty());
  // Each run records its own command line.
  EXPECT_FALSE(files_with(only_folder(out()), "\"--quiet\"").empty());
  for (const auto& file : fs::recursive_directory_iterator(out())) {
    if (file.path().filename() != "run.json") continue;
    EXPECT_THAT(read_json(file.path())["run"]["arguments"], Not(testing::Contains("--on")));
  }
}

TEST_F(gate_command, explains_what_it_cannot_do) {
  const words memory{"contended", "--on", "memory:", "--set", "lock=memory/lock"};
  expect_error(memory, "nothing to compare; describe the two sides");
  expect_error(memory + words{"--baseline", "lock"}, "--baseline: expected on=TARGET");
  expect_error(memory + words{"--baseline", "hold=1ms", "--against", "x"},
               "--against and --baseline cannot be used together");
  expect_error(memory + words{"--candidate", "hold=x"}, "hold: expected");
  expect_error(memory + words{"--candidate", "hold=1ms", "--metrics", "p42"},
               "--metrics: unknown metric 'p42'; choose from p50,");
  expect_error(memory + words{"--candidate", "hold=1ms", "--tolerate", "throughput=much"},
               "--tolerate: expected METRIC=SHARE");
  expect_error(memory + words{"--candidate", "hold=1ms", "--fail", "p99=20ms"}, "--fail: expected");
  expect_error(memory + words{"--candidate", "hold=1ms", "--otava", out("o.csv")},
               "--otava requires --history");
  expect_error(memory + words{"--candidate", "hold=1ms", "--against", out("none")},
               "cannot be read");
  expect_error({"contended", "--candidate", "on=memory: lock=memory/lock"},
               "the baseline has no target; give --on");
}

// A block with too few attempts for its p99.
TEST_F(gate_command, needs_enough_attempts_for_a_quantile) {
  expect_error({"contended", "--on", "memory:", "--set", "lock=memory/lock", "--set", "hold=50ms",
                "--candidate", "lease=20s", "--block", "500ms", "--quiet"},
               "p99 needs 368 attempts per run, but the ");
}

// A run that breaks a limit fails, in JUnit as well; one that certainly will ends early.
TEST_F(gate_command, limits_fail_a_run) {
  const words job{"run",
                  "open_rate",
                  "--rate",
                  "100/s",
                  "--keys",
                  "one",
                  "--on",
                  "memory:",
                  "--set",
                  "lock=memory/lock",
                  "--set",
                  "hold=20ms",
                  "--quiet",
                  "--out",
                  out(),
                  "--set",
                  "stop.duration=20s",
                  "--set",
                  "stop.at_most=20s"};
  const std::string junit = out("run.xml");
  const ended e = run(dir_.path(),
                      job + words{"--fail", "p90>1ms", "--fail", "violations>0", "--junit", junit});
  EXPECT_EQ(e.status, 1) << e.err;
  EXPECT_THAT(e.out, AllOf(HasSubstr("FAILED: p90 was "),
                           HasSubstr(", which meets the failure condition p90>1ms"),
                           HasSubstr("ended early")));
  const auto result = read_json(only_folder(out()) / "run.json");
  EXPECT_LT(result.at("run").at("window_s").get<double>(), 15);
  EXPECT_THAT(read_text(junit), HasSubstr("type=\"threshold\""));
}

TEST_F(gate_command, limits_that_hold_change_nothing) {
  const ended e =
      run(dir_.path(), {"run", "contended", "--on", "memory:", "--set", "lock=memory/lock", "--set",
                        "hold=1ms", "--quiet", "--out", out(), "--set", "stop.duration=1s", "--set",
                        "stop.samples=0", "--set", "stop.at_most=1s", "--fail", "p50>10s"});
  EXPECT_TRUE(passed_or_noisy(e));
}

}  // namespace
}  // namespace lockmark::cli
