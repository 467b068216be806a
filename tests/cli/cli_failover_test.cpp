// A master dies during a run: the run continues, the gap is measured, nothing hangs.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <algorithm>
#include <sstream>

#include "deploy/local/ask.hpp"
#include "deploy/local/cluster.hpp"
#include "harness/job/target/target.hpp"
#include "tests/support/test_program.hpp"

namespace lockmark::cli {
namespace {

using namespace std::chrono_literals;
namespace fs = std::filesystem;
using testing::AnyOf;
using testing::HasSubstr;

// Grants per interval of a run, from the whole lines of its timeline.
std::vector<std::uint64_t> grants_by_interval(const fs::path& timeline) {
  std::vector<std::uint64_t> grants;
  std::istringstream lines(read_text(timeline));
  for (std::string line; std::getline(lines, line) && !lines.eof();) {
    grants.push_back(nlohmann::json::parse(line).at("granted").get<std::uint64_t>());
  }
  return grants;
}

// Nothing in one interval after the first `before`, and something in each of the two after it, or
// later.
bool has_come_back(const std::vector<std::uint64_t>& grants, std::size_t before) {
  const auto first = grants.rend() - static_cast<std::ptrdiff_t>(std::min(before, grants.size()));
  const auto silent = std::find(grants.rbegin(), first, 0u);
  return silent != first && silent - grants.rbegin() >= 2;
}

struct failover {
  const char* topology;
  const char* lock;
};
void PrintTo(const failover& f, std::ostream* out) {
  *out << f.topology << " " << f.lock;
}

class failovers : public testing::TestWithParam<failover> {
 protected:
  // The server responsible for the lock's keys; in a Cluster one of the three.
  static std::string master_of(const local::cluster& servers, const fs::path& where) {
    for (const local::server_info& s : servers.servers()) {
      if (s.name.find("sentinel") != std::string::npos) continue;
      const std::string role =
          output_of({"redis-cli", "-p", fmt::format("{}", s.port), "ROLE"}, where);
      if (role.starts_with("master")) return s.name;
    }
    throw std::runtime_error("no server says that it is a master");
  }

  scratch dir_;
};

TEST_P(failovers, are_survived_and_measured) {
  local::cluster servers = local::cluster::start(GetParam().topology);
  const std::string master = master_of(servers, dir_.path());
  // A key for each client, so that every master of a Cluster has some.
  program p(lockmark({"run",   "uncontended",
                      "--on",  servers.target(),
                      "--out", (dir_ / "runs").string(),
                      "--set", fmt::format("lock={}", GetParam().lock),
                      "--set", "stop.duration=90s",
                      "--set", "stop.at_most=90s",
                      "--set", "stop.samples=0",
                      "--set", "floor=0s",
                      "--set", "give_up_after=60s",
                      "--set", "lease=2s",
                      "--set", "command_timeout=500ms"}),
            dir_.path());
  ASSERT_TRUE(p.says("measuring", 3)) << p.err();
  const fs::path folder = only_folder(dir_ / "runs");
  const auto so_far = [&] { return grants_by_interval(folder / "timeline.jsonl.part"); };
  const std::size_t before = so_far().size();
  servers.kill(master, SIGKILL);
  // A Sentinel's clients are all without a server. Of a Cluster's, a third; a node is voted out
  // after two seconds.
  const bool all_wait = GetParam().topology == std::string("redis-sentinel");
  EXPECT_TRUE(local::eventually(
      [&] {
        // The interval of the kill may have been silent before it, on a busy machine.
        return all_wait ? has_come_back(so_far(), before + 1) : so_far().size() >= before + 20;
      },
      60s))
      << "the run did not come back: " << p.err();
  p.signal(SIGINT);
  const ended e = p.wait(30s);
  // A grant lost with the master may be granted again: a violation, and allowed here.
  EXPECT_THAT(e.status, AnyOf(1, 3)) << e.out << e.err;
  EXPECT_THAT(e.out, HasSubstr("longest time without a grant"));
  const auto told = read_json(folder / "run.json");
  EXPECT_EQ(told["run"]["status"], "interrupted") << e.err;
  const auto& counts = told["counts"];
  EXPECT_GT(counts["doubt_lost"].get<int>() + counts["unavailable"].get<int>() +
                counts["doubt_deadline"].get<int>() + counts["release_doubt"].get<int>(),
            0)
      << counts;
  if (all_wait) {
    EXPECT_GT(told["longest_gap"]["length_ns"].get<std::int64_t>(), 1'000'000'000);
  }
}

INSTANTIATE_TEST_SUITE_P(of_redis, failovers,
                         testing::Values(failover{"redis-sentinel", "redis/lua"},
                                         failover{"redis-sentinel", "redis/redisson"},
                                         failover{"redis-cluster", "redis/lua"},
                                         failover{"redis-cluster", "redis/redisson"}),
                         [](const auto& with) {
                           std::string name =
                               fmt::format("{}_{}", with.param.topology, with.param.lock);
                           for (char& c : name) c = c == '-' || c == '/' ? '_' : c;
                           return name;
                         });

}  // namespace
}  // namespace lockmark::cli
