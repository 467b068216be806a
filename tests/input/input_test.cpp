// Values, job files and targets files as users write them, and the limits on their size.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <fstream>
#include <set>

#include "tests/support/test_program.hpp"

namespace lockmark::cli {
namespace {

using namespace std::chrono_literals;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using words = std::vector<std::string>;

class input : public testing::Test {
 protected:
  std::string write(const std::string& name, const std::string& text) const {
    std::filesystem::create_directories((dir_ / name).parent_path());
    std::ofstream(dir_ / name) << text;
    return dir_ / name;
  }

  std::string sparse_100_mb(const std::string& name) const {
    std::filesystem::resize_file(write(name, ""), 100'000'000);
    return dir_ / name;
  }

  // Runs in the scratch directory after a shell command, such as a ulimit.
  ended run_after(const std::string& command, words arguments) const {
    words argv = lockmark(std::move(arguments));
    argv.insert(argv.begin(),
                {"/bin/sh", "-c", command + R"(; cd "$0" && exec "$@")", dir_.path()});
    return program(argv, dir_.path()).wait(60s);
  }

  // CPU time stands in for elapsed time, which depends on the machine's load. Sanitizers need part
  // of it to start.
  std::string refusal(const words& arguments) const {
    const ended e = run_after("ulimit -t 3", arguments);
    EXPECT_EQ(e.status, 2) << testing::PrintToString(arguments) << e.err;
    return e.err;
  }

  std::string output(words arguments) const {
    const ended e = run_after("export LC_ALL=C", std::move(arguments));
    EXPECT_TRUE(passed_or_noisy(e));
    return e.out;
  }

  std::string table(const std::string& targets, words more) const {
    more.insert(more.begin(), {"table", "--targets", write("targets.yaml", targets), "--locks",
                               "memory/lock", "--repeats", "1", "--scenarios", job_, "--quiet"});
    return output(std::move(more));
  }

  scratch dir_;
  std::string job_ = write("short.yaml", "hold: 5ms\nwarmup: 0s\nfloor: 0s\nstop.samples: 5\n");
};

TEST_F(input, flags_accept_common_spellings) {
  EXPECT_THAT(
      output({"job", "show", job_, "--rate", "100", "--duration", "10", "--hold", "7 MS", "--wait",
              "1m30s", "--clients", "10k", "--keys", "uniform(10M)", "--set", "renew=TRUE"}),
      AllOf(HasSubstr("rate: 100/s\n"), HasSubstr("duration: 10s\n"), HasSubstr("hold: 7ms\n"),
            HasSubstr("wait: 90s\n"), HasSubstr("clients: 10000\n"),
            HasSubstr("keys: uniform(10000000)\n"), HasSubstr("renew: true\n")));
  for (const char* flag : {"--hold", "--wait"}) {
    EXPECT_THAT(refusal({"run", job_, flag, "5"}),
                AllOf(HasSubstr(flag), HasSubstr("has no unit")));
  }
}

TEST_F(input, lock_options_accept_yaml_booleans) {
  auto result =
      nlohmann::json::parse(output({"run", job_, "--on", "local:redis", "--lock", "redis/lua",
                                    "--set", "options.watchdog=Yes", "--format", "json"}));
  EXPECT_EQ(result["provenance"]["lock_options"]["watchdog"], "true");
}

TEST_F(input, any_target_name_is_aligned_and_resumed) {
  const std::pair<std::string, std::size_t> names_and_widths[] = {
      {"生产集群", 8}, {"Zürich", 6}, {"Gene\u0300ve", 6}, {"prod eu", 7}, {"../up", 5}, {"🚀", 2}};
  std::string targets;
  for (const auto& [name, width] : names_and_widths) targets += name + ": 'memory:'\n";
  const std::string text = table(targets, {"--wide"});
  // Every row's lock is followed by its name and a right-aligned share, such as "100 %".
  std::set<std::size_t> columns;
  for (const auto& [name, width] : names_and_widths) {
    const std::size_t at = text.find(name);
    ASSERT_NE(at, text.npos) << text;
    columns.insert(text.find('%', at) - at - name.size() + width);
  }
  EXPECT_EQ(columns.size(), 1u) << text;
  const auto index = read_json(dir_ / "runs/table_runs.json");
  ASSERT_EQ(index["runs"].size(), std::size(names_and_widths));
  for (const auto& entry : index["runs"]) {
    EXPECT_THAT(entry["run"].get<std::string>(),
                testing::MatchesRegex("[0-9a-f]+-memory-lock-short.yaml"));
  }
  EXPECT_THAT(table(targets, {"--resume", "runs", "--format", "csv"}), HasSubstr(",生产集群,"));
  EXPECT_EQ(read_json(dir_ / "runs/table_runs.json")["runs"], index["runs"]);
}

TEST_F(input, mistakes_in_a_targets_file_are_explained) {
  const std::pair<const char*, const char*> cases[] = {
      {"", "is empty"},
      {"# none yet\n", "is empty"},
      {"prod:\n", "t.yaml:1: prod: expected one URL"},
      {"Z\xfcrich: 'memory:'\n", "save the file as UTF-8"},
      {"\"a\\e[2J\": 'memory:'\n", "control characters"},
      {"redis://u:hunter2@127.0.0.1: prod\n", "write the name first"},
  };
  for (const auto& [text, error] : cases) {
    EXPECT_THAT(refusal({"table", "--targets", write("t.yaml", text)}),
                AllOf(HasSubstr("t.yaml"), HasSubstr(error), Not(HasSubstr("hunter2"))));
  }
}

TEST_F(input, csv_cells_are_never_formulas) {
  const std::string csv = table("=1+1: 'memory:'\n'@SUM(1,2)': 'memory:'\n", {"--format", "csv"});
  EXPECT_THAT(csv, AllOf(HasSubstr(",'=1+1,"), HasSubstr(",\"'@SUM(1,2)\",")));
  EXPECT_EQ(read_text(dir_ / "runs/table.csv"), csv);
  write("history", R"({"time": "now", "job": "=1+1", "candidate_values": {"throughput": 1}})"
                   "\n");
  output({"gate", job_, "--on", "memory:", "--candidate", "hold=5ms", "--quick", "--block", "500ms",
          "--metrics", "commands_per_acquire", "--history", "history", "--otava", "otava.csv"});
  EXPECT_THAT(read_text(dir_ / "otava.csv"), HasSubstr("now,,'=1+1,"));
  write("run/timeline.jsonl", R"({"at_s": -0.5, "+a": "-b"})");
  EXPECT_THAT(output({"report", "run", "--format", "csv", "--timeline"}),
              AllOf(HasSubstr(",'+a\r\n-0.5,"), HasSubstr(",'-b\r\n")));
}

TEST_F(input, oversized_files_are_refused_at_once) {
  const std::string big = sparse_100_mb("big.yaml");
  for (const char* name : {"run.json", "gate.json", "table_runs.json", "timeline.jsonl"}) {
    sparse_100_mb(fmt::format("stored/{}", name));
  }
  const words commands[] = {
      {"run", big, "--on", "memory:"},
      {"job", "show", big},
      {"doctor", "memory:", "--job", big},
      {"capacity", big, "--on", "memory:", "--slo", "p99<1s"},
      {"gate", big, "--on", "memory:", "--candidate", "hold=1ms"},
      {"gate", job_, "--on", "memory:", "--against", "stored"},
      {"gate", job_, "--on", "memory:", "--candidate", "hold=1ms", "--history", big, "--otava",
       "o"},
      {"table", "--on", "memory:", "--scenarios", big},
      {"table", "--on", "memory:", "--resume", "stored"},
      {"table", "--targets", big},
      {"table", "--targets", "/dev/zero"},
      {"report", "stored"},
      {"report", "stored", "--format", "csv", "--timeline"},
      {"run", job_, "--on", "rediss://127.0.0.1:1?ca=" + big},
  };
  for (const words& command : commands)
    EXPECT_THAT(refusal(command), HasSubstr("than the limit of"));
}

TEST_F(input, too_many_clients_or_keys_are_refused_at_once) {
  const words commands[] = {
      {"run", job_, "--on", "local:redis"},
      {"doctor", "local:redis"},
      {"table"},
      {"capacity", "hot_lock", "--on", "local:redis", "--slo", "p99<1s"},
      {"gate", job_, "--on", "local:redis", "--candidate", "hold=1ms"},
      {"faults", "holder_killed", "--locks", "redis/lua"},
  };
  for (const words& command : commands) {
    words clients = command, keys = command;
    clients.insert(clients.end(), {"--set", "load.instances=1k", "--set", "load.clients=1k"});
    keys.insert(keys.end(), {"--set", "keys=uniform(3000M)"});
    EXPECT_THAT(refusal(clients), HasSubstr("exceeds the limit of 500000\n"));
    EXPECT_THAT(refusal(keys), HasSubstr("1 to 2000000000 keys"));
  }
  EXPECT_THAT(refusal({"table", "--clients", "1000000"}), HasSubstr("limit of 500000 clients"));
}

}  // namespace
}  // namespace lockmark::cli
