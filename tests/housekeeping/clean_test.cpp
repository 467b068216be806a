// lockmark clean removes the data of a killed run and leaves a run in progress alone.
#include <gmock/gmock.h>

#include <csignal>
#include <regex>

#include "deploy/local/testing/test_support.hpp"
#include "tests/support/test_servers.hpp"

namespace lockmark::cli {
namespace {

using namespace std::chrono_literals;
using testing::ContainsRegex;
using testing::HasSubstr;
using testing::Not;

// A run that lasts until it is stopped, with a lock that leaves data behind when it is killed.
struct endless_run {
  endless_run(const std::string& topology, const std::string& target)
      : process(lockmark({"run", "contended", "--on", target, "--lock", lock_on(topology),
                          "--clients=4", "--keys=own", "--hold=300ms", "--wait=20s",
                          "--duration=10m", "--set=load.think=0s", "--set=warmup=0s",
                          "--set=floor=0s", "--set=command_timeout=10s",
                          topology == "etcd" ? "--set=session_timeout=10m" : "--set=seed=1",
                          "--out", dir / "runs"}),
                dir.path()) {
    EXPECT_TRUE(process.says(" measuring ", 2)) << process.err();
    const std::string folder = only_folder(dir / "runs").filename();
    id = folder.substr(0, folder.find('-'));
  }

  static std::string lock_on(const std::string& topology) {
    const per_backend<std::string> locks{{"redis", "redisson_fenced"},
                                         {"zookeeper", "persistent"},
                                         {"etcd", "mutex"},
                                         {"mysql", "unique_key"},
                                         {"postgres", "lease_row"}};
    return topology + "/" + locks.at(topology);
  }

  scratch dir;
  program process;
  std::string id;
};

class clean_on : public testing::TestWithParam<std::string> {};

TEST_P(clean_on, removes_a_killed_run_beside_a_run_in_progress) {
  const scratch dir;
  const auto servers = local::cluster::start(GetParam());
  const std::string& url = servers.target();
  const config::target server = *config::parse_target(url);
  const std::string before = state_of(server, dir.path());
  endless_run live(GetParam(), url);
  endless_run killed(GetParam(), url);
  // Kill it in the middle of a hold, so that there is something to remove.
  const auto has_data = [&] {
    return server.scheme != "etcd" ||
           state_of(server, dir.path()).find(killed.id + "/k") != std::string::npos;
  };
  for (killed.process.signal(SIGSTOP); !has_data(); killed.process.signal(SIGSTOP)) {
    killed.process.signal(SIGCONT);
    ASSERT_TRUE(local::eventually(has_data, 30s));
  }
  killed.process.signal(SIGKILL);
  killed.process.wait(60s);

  EXPECT_EQ(run(dir.path(), {"clean", url, "--yes", "--run", live.id}).status, 1);
  const ended listed = run(dir.path(), {"clean", url});
  EXPECT_THAT(listed.out, ContainsRegex(killed.id + " +abandoned"));
  EXPECT_THAT(listed.out, ContainsRegex(live.id + " +in progress"));
  EXPECT_THAT(listed.out, HasSubstr("Nothing was removed"));
  const ended removed = run(dir.path(), {"clean", url, "--yes"});
  EXPECT_EQ(removed.status, 0) << removed.err;
  EXPECT_THAT(removed.out, HasSubstr("Removed " + killed.id));
  EXPECT_THAT(removed.out, Not(HasSubstr("Removed " + live.id)));

  live.process.signal(SIGINT);
  EXPECT_EQ(live.process.wait(60s).status, 3);
  const auto counts = read_json(only_folder(live.dir / "runs") / "run.json").at("counts");
  EXPECT_EQ(counts.at("release_not_owner"), 0);
  EXPECT_EQ(state_of(server, dir.path()), before);
}

INSTANTIATE_TEST_SUITE_P(backends, clean_on, testing::ValuesIn(backend_names()), backend_case_name);

TEST(clean, finishes_an_incomplete_clean_up_with_the_printed_command) {
  const scratch dir;
  const auto servers = local::cluster::start("redis");
  const config::target server = *config::parse_target(servers.target());
  const ended e =
      run(dir.path(), {"run", "one_client", "--on", servers.target(), "--duration=200ms",
                       "--lock=faulty/redis/redisson_fenced",
                       "--set=prefix=app:", "--set=options.breaks_in=wipe", "--out", dir / "runs"});
  std::smatch found;
  ASSERT_TRUE(std::regex_search(e.err, found,
                                std::regex("lockmark clean '(.+)' --prefix 'app:' --run (\\w+)")))
      << e.err;
  EXPECT_THAT(run(dir.path(), {"clean", found[1], "--yes"}).out, HasSubstr("Nothing to remove"));
  EXPECT_THAT(state_of(server, dir.path()), HasSubstr(found[2].str()));
  run(dir.path(), {"clean", found[1], "--prefix", "app:", "--run", found[2], "--yes"});
  EXPECT_THAT(state_of(server, dir.path()), Not(HasSubstr("lockmark")));
}

TEST(clean, refuses_patterns_and_targets_without_a_server) {
  const scratch dir;
  EXPECT_THAT(run(dir.path(), {"clean", "memory:", "--run", "*"}).err,
              HasSubstr("expected a run id"));
  EXPECT_THAT(run(dir.path(), {"clean", "memory:"}).err, HasSubstr("keeps no data"));
}

}  // namespace
}  // namespace lockmark::cli
