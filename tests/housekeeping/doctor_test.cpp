// lockmark doctor passes every built-in lock on a default server, and fails broken locks.
#include <gmock/gmock.h>

#include <map>

#include "deploy/local/cluster.hpp"
#include "tests/support/test_servers.hpp"

namespace lockmark::cli {
namespace {

using testing::HasSubstr;

struct doctor_result {
  ended process;
  std::map<std::string, std::string> status;  // by check
};

doctor_result doctor(std::vector<std::string> arguments) {
  const scratch dir;
  arguments.insert(arguments.begin(), {"doctor", "--format=json"});
  doctor_result result{run(dir.path(), arguments), {}};
  EXPECT_NE(result.process.status, 2) << result.process.err;
  const auto report = nlohmann::json::parse(result.process.out);
  for (const auto& check : report.at("checks")) {
    result.status[check.at("name").get<std::string>()] = check.at("status").get<std::string>();
  }
  return result;
}

TEST(doctor, fails_a_lock_that_is_granted_twice) {
  EXPECT_EQ(doctor({"memory:", "--lock=faulty/lock"}).status.at("hand-off"), "ok");
  const auto broken = doctor({"memory:", "--lock=faulty/lock", "--set=options.two_holders=1"});
  EXPECT_EQ(broken.process.status, 1);
  EXPECT_EQ(broken.status.at("wait"), "failed");
  EXPECT_EQ(broken.status.at("hand-off"), "unchecked");
  EXPECT_EQ(broken.status.at("clean-up"), "ok");
}

TEST(doctor, detects_a_lost_update) {
  EXPECT_EQ(doctor({"memory:", "--lock=faulty/optimistic"}).status.at("conflict"), "ok");
  EXPECT_THAT(
      doctor({"memory:", "--lock=faulty/optimistic", "--set=options.lost_updates=1"}).process.out,
      HasSubstr("both committed"));
}

TEST(doctor, names_the_step_that_fails) {
  const std::map<std::string, std::string> step_of_call{
      {"open", "sessions"},    {"acquire", "acquire"},  {"renew", "renew"},
      {"release", "hand-off"}, {"close", "disconnect"}, {"wipe", "clean-up"}};
  for (const auto& [call, step] : step_of_call) {
    const auto broken =
        doctor({"memory:", "--lock=faulty/lock", "--set=options.breaks_in=" + call});
    EXPECT_EQ(broken.process.status, 1) << call;
    EXPECT_EQ(broken.status.at(step), "failed") << call;
  }
}

TEST(doctor, tries_the_read_lock_if_the_job_has_readers) {
  EXPECT_EQ(doctor({"memory:", "--job=read_mostly"}).status.at("read lock"), "ok");
}

class doctor_on : public testing::TestWithParam<std::string> {};

TEST_P(doctor_on, passes_every_lock_and_leaves_nothing) {
  const scratch dir;
  const std::string& topology = GetParam();
  const auto servers = local::cluster::start(topology);
  const config::target server = *config::parse_target(servers.target());
  const std::string before = state_of(server, dir.path());
  const auto listed = nlohmann::json::parse(run(dir.path(), {"list", "--format=json"}).out);
  int tried = 0;
  for (const auto& lock : listed) {
    const auto name = lock.at("lock").get<std::string>();
    const auto topologies = lock.at("topologies").get<std::vector<std::string>>();
    if (!name.starts_with(topology) || std::ranges::count(topologies, topology) == 0) continue;
    std::vector<std::string> arguments{servers.target(), "--lock", name};
    if (lock.at("needs_write") == true) arguments.emplace_back("--job=stock");
    const auto result = doctor(arguments);
    EXPECT_EQ(result.process.status, 0) << result.process.out;
    EXPECT_FALSE(nlohmann::json::parse(result.process.out).at("permissions").empty()) << name;
    ++tried;
  }
  EXPECT_GE(tried, 3);
  EXPECT_EQ(state_of(server, dir.path()), before);
}

INSTANTIATE_TEST_SUITE_P(backends, doctor_on, testing::ValuesIn(backend_names()),
                         backend_case_name);

}  // namespace
}  // namespace lockmark::cli
