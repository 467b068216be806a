// Real client libraries on real servers: late grants, fencing tokens, prefixes and TLS.
#include <gmock/gmock.h>

#include "deploy/local/cluster.hpp"
#include "tests/support/test_servers.hpp"

namespace lockmark::cli {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

nlohmann::json result_of(std::vector<std::string> arguments) {
  const scratch dir;
  arguments.insert(arguments.end(), {"--out", (dir / "runs").string(), "--format", "json"});
  const ended e = run(dir.path(), arguments, 180s);
  EXPECT_NE(e.status, 2) << e.err;
  return nlohmann::json::parse(e.out);
}

TEST(external_clients, late_grant_is_no_violation) {
  const std::filesystem::path here = std::filesystem::absolute("tests/exec");
  const auto result = result_of(
      {"run", here / "late_grant.yaml", "--on", "local:redis", "--lock", "exec/lock", "--set",
       "options.command=/usr/bin/python3 " + (here / "redis_py_adapter.py").string(), "--set",
       "options.hello_within=60s"});
  EXPECT_GT(result.at("counts").at("granted"), 0);
  EXPECT_EQ(result.at("safety").at("certain_violations"), 0);
}

TEST(external_clients, a_version_1_adapter_gets_the_list_of_a_large_key_space) {
  const auto adapter = std::filesystem::absolute("tests/exec/redis_py_adapter.py");
  const auto result =
      result_of({"run", "many_keys", "--on", "local:redis", "--lock", "exec/lock", "--keys",
                 "uniform(50000)", "--rate", "50", "--clients", "2", "--duration", "2", "--set",
                 "options.command=/usr/bin/python3 " + adapter.string(), "--set",
                 "options.hello_within=60s"});
  EXPECT_GT(result.at("counts").at("granted"), 0);
}

int stale_tokens(const std::string& lock, const std::string& kind, const std::string& target,
                 const std::string& repeat_every) {
  const auto result = result_of(
      {"run", "contended", "--on", target, "--lock", "faulty/" + lock, "--set=options.kind=" + kind,
       "--set=options.stale_token=" + repeat_every, "--set=load.instances=1",
       "--set=load.clients=3", "--set=warmup=0s", "--set=floor=0s", "--set=stop.duration=0s",
       "--set=stop.samples=40", "--set=stop.owner_changes=0", "--set=wait=10s"});
  return result.at("safety").at("stale_tokens").get<int>();
}

TEST(external_clients, etcd_tokens_are_checked) {
  const auto server = local::cluster::start("etcd");
  EXPECT_EQ(stale_tokens("exec/etcd", "mutex", server.target(), "0"), 0);
  EXPECT_GT(stale_tokens("exec/etcd", "mutex", server.target(), "3"), 0);
}

TEST(external_clients, fenced_redisson_tokens_are_checked) {
  EXPECT_EQ(stale_tokens("exec/redisson", "fenced", "local:redis", "0"), 0);
  EXPECT_GT(stale_tokens("exec/redisson", "fenced", "local:redis", "3"), 0);
}

TEST(external_clients, shedlock_quotes_its_prefix) {
  const scratch dir;
  const ended e = run(
      dir.path(), {"doctor", "local:mysql", "--lock=exec/shedlock", "--set=prefix=a`p-p:"}, 180s);
  EXPECT_EQ(e.status, 0) << e.out << e.err;
}

TEST(external_clients, adapter_refuses_a_libpq_variable_that_it_cannot_enforce) {
  const scratch dir;
  const taken_port closed(false);
  auto command = lockmark({"doctor", url_of("postgres", closed.number()), "--lock=exec/go_pglock"});
  command.insert(command.begin(), {"/usr/bin/env", "PGCHANNELBINDING=require"});
  const ended e = program(command, dir.path()).wait(60s);
  EXPECT_EQ(e.status, 2);
  EXPECT_THAT(e.err, HasSubstr("does not support the parameter channel_binding"));
}

}  // namespace
}  // namespace lockmark::cli
