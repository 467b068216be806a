// Runs lockmark under a seccomp filter that refuses recent system calls.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <fstream>

#include "tests/support/test_program.hpp"

namespace lockmark::cli {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

class old_kernel : public testing::TestWithParam<const char*> {
 protected:
  ended run_filtered(std::vector<std::string> arguments) const {
    auto argv = lockmark(std::move(arguments));
    argv.insert(argv.begin(), {LOCKMARK_DENY_SYSCALLS, GetParam()});
    return program(argv, dir_.path()).wait(60s);
  }

  ended run_job(const std::string& target, const std::string& yaml) const {
    std::ofstream(dir_ / "job.yaml") << yaml << "\nhold: 5ms\nwarmup: 0s\nfloor: 0s\n";
    return run_filtered({"run", dir_ / "job.yaml", "--on", target, "--out", dir_ / "runs",
                         "--quiet", "--format", "json"});
  }

  static nlohmann::json completed(const ended& e) {
    EXPECT_TRUE(passed_or_noisy(e));
    auto result = nlohmann::json::parse(e.out);
    EXPECT_EQ(result["run"]["status"], "complete");
    EXPECT_GT(result["counts"]["granted"], 0);
    return result;
  }

  scratch dir_;
};

TEST_P(old_kernel, proxies_add_the_round_trip_time) {
  auto result = completed(run_job("local:redis", "rtt: 500us\nstop.samples: 50"));
  EXPECT_GE(result["quantiles"]["service"]["quantiles"][0]["value_ns"], 500'000);
}

TEST_P(old_kernel, a_killed_participant_is_noticed) {
  auto result = completed(
      run_job("local:redis",
              "participants: 2\nload.instances: 2\nlease: 1s\nkeys: own\nstop.duration: 1s\n"
              "faults: [{do: kill, who: participant 1, at: 200ms}]"));
  EXPECT_THAT(result["faults"].dump(), HasSubstr("was killed"));
}

TEST_P(old_kernel, the_exit_of_an_external_client_is_noticed) {
  const ended e = run_job(fmt::format("exec:{} exits", LOCKMARK_ODD_ADAPTER),
                          "stop.duration: 5m\nprobe: false");
  EXPECT_EQ(e.status, 2);
  EXPECT_THAT(e.err + e.out, HasSubstr("ended with exit status 3"));
}

TEST_P(old_kernel, local_servers_start_and_stop) {
  ASSERT_EQ(run_filtered({"up", "redis"}).status, 0);
  const std::string status = run_filtered({"status"}).out;
  EXPECT_EQ(run_filtered({"down"}).status, 0);
  const auto begin = status.find("redis://");
  ASSERT_NE(begin, status.npos) << status;
  const ended e = run_job(status.substr(begin, status.find('\n') - begin), "stop.samples: 1");
  EXPECT_THAT(e.err, HasSubstr("refused"));
}

INSTANTIATE_TEST_SUITE_P(errors, old_kernel, testing::Values("ENOSYS", "EPERM"));

}  // namespace
}  // namespace lockmark::cli
