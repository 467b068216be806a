// Single servers with disabled commands, narrow ACLs or a proxy in front.
#include "tests/redis/fixture.hpp"

namespace lockmark::cli {
namespace {

using restricted_redis = redis_environment;

TEST_F(restricted_redis, runs_with_administrative_commands_renamed) {
  std::string settings;
  for (const char* command : {"CLIENT", "CONFIG", "INFO", "SCRIPT", "HELLO", "SELECT", "ROLE",
                              "TIME", "WAIT", "PING", "KEYS", "SCAN", "PUBSUB"}) {
    settings += fmt::format("rename-command {} ''\n", command);
  }
  const int port = start_redis(settings);
  expect_success(url(port), "redisson_fair");
  expect_success(url(port), "getset", "participants=2");
  EXPECT_THAT(refusal(url(port) + "/2", "lua"), HasSubstr("remove /2 from the URL"));
  EXPECT_THAT(refusal(url(port), "lua", "options.wait_replicas=1"), HasSubstr("needs WAIT"));
  EXPECT_THAT(refusal(url(port), "lua", "options.script=loaded"), HasSubstr("script=cached"));
  EXPECT_EQ(redis(port, "DBSIZE"), "0\n");
}

TEST_F(restricted_redis, reports_unknown_facts_without_dangerous_commands) {
  const int port = start_redis("user u on >secret ~* &* +@all -@dangerous");
  const std::string target = url(port, "u:secret@");
  const json result = expect_success(target, "redisson");
  EXPECT_EQ(result.at("provenance").at("server").at("server.version"), "unknown");
  EXPECT_TRUE(result.at("cost_per_acquire").at("server_commands_per_grant").is_null());
  const ended checked = doctor(target, "redisson");
  EXPECT_EQ(checked.status, 0) << checked.out;
  EXPECT_THAT(checked.out, HasSubstr("does not report maxclients"));
  const taken_port master{false};
  redis(port, fmt::format("REPLICAOF 127.0.0.1 {}", master.number()));
  EXPECT_THAT(refusal(target, "lua"), HasSubstr("read-only replica"));
}

TEST_F(restricted_redis, twemproxy_runs_the_locks_without_pub_sub) {
  const int port = start_redis();
  const std::string proxy = url(start_twemproxy(port));
  for (const char* lock :
       {"setnx", "setnx_expire", "getset", "set_nx_px", "lua", "lua_reentrant", "redisson_spin"}) {
    expect_success(proxy, lock);
  }
  EXPECT_THAT(refusal(proxy, "redisson"), HasSubstr("use a lock without pub/sub"));
  EXPECT_THAT(refusal(proxy + "/1", "lua"), HasSubstr("remove /1 from the URL"));
  EXPECT_THAT(execute({"clean", proxy, "--yes"}).err, HasSubstr("does not allow SCAN"));
  EXPECT_EQ(redis(port, "DBSIZE"), "0\n");
}

TEST_F(restricted_redis, table_completes_under_one_prefix) {
  const int port =
      start_redis("user u on >secret ~app:* resetchannels &app:* +@all -client -config -info");
  const std::string target = url(port, "u:secret@");
  EXPECT_THAT(refusal(target, "lua"), HasSubstr("--set prefix="));
  const ended e =
      execute(with_settings({"table", "--on", target, "--repeats", "1", "--scenarios", "contended",
                             "--out", (dir_ / "table").string()},
                            "prefix=app: floor=0s warmup=0s stop.duration=0s stop.samples=10"));
  EXPECT_TRUE(passed_or_noisy(e));
  EXPECT_THAT(e.out, HasSubstr("redisson"));
  EXPECT_THAT(e.out + e.err, Not(HasSubstr("NOPERM")));
  EXPECT_EQ(redis(port, "DBSIZE"), "0\n");
}

TEST_F(restricted_redis, doctor_reads_limits_from_info_without_config) {
  const int port = start_redis(
      "rename-command CONFIG ''\nmaxmemory 100mb\nmaxmemory-policy volatile-lru\nmaxclients 40");
  const std::string report = doctor(url(port), "lua").out;
  EXPECT_THAT(report, HasSubstr("can evict locks (policy volatile-lru)"));
  EXPECT_THAT(report, HasSubstr("maxclients 40"));
  EXPECT_THAT(refusal(url(port), "lua", "load.clients=19"), HasSubstr("raise maxclients"));
  EXPECT_THAT(redis(port, "INFO stats"), HasSubstr("rejected_connections:0"));
}

TEST_F(restricted_redis, doctor_prints_the_missing_channel_rule) {
  const int port = start_redis("user u on >secret ~* resetchannels +@all");
  const ended e = doctor(url(port, "u:secret@"), "redisson");
  const std::string rule = "&redisson_lock__channel:{lockmark:*";
  EXPECT_NE(e.status, 0);
  EXPECT_THAT(json::parse(e.out).at("checks").dump(), HasSubstr(rule));
  redis(port, "ACL SETUSER u " + rule);
  expect_success(url(port, "u:secret@"), "redisson");
}

TEST_F(restricted_redis, every_single_server_lock_runs_with_the_printed_acl) {
  const int port = start_redis();
  const std::string target = url(port, "u:secret@") + "/1";
  const std::string prefix = R"(prefix=a[1]*\"'/)";
  for (const json& row : json::parse(execute({"list", "--format", "json"}).out)) {
    const auto name = row.at("lock").get<std::string>();
    if (!name.starts_with("redis/") || row.at("topologies").front() != "redis") continue;
    const std::string lock = name.substr(name.find('/') + 1);
    SCOPED_TRACE(create_least_user({port}, target, lock, prefix));
    const ended checked = doctor(target, lock, prefix);
    EXPECT_EQ(checked.status, 0) << checked.out;
    // Some attempts time out, which makes the waiters of a fair lock leave its queue.
    const std::string readers = lock == "redisson_write" ? " read_share=0.5" : "";
    result_of(execute(run_command(
        target, lock, fmt::format("{}{} hold=120ms wait=200ms stop.samples=2", prefix, readers))));
    EXPECT_THAT(redis(port, "ACL LOG 128"),
                Not(AnyOf(HasSubstr("context\nlua"), HasSubstr("reason\nkey"))));
    EXPECT_EQ(redis(port, "SELECT 1\nDBSIZE"), "OK\n0\n");
  }
}

TEST_F(restricted_redis, every_rule_of_the_printed_acl_is_needed) {
  const int port = start_redis();
  const std::string target = url(port, "u:secret@");
  const std::string acl = create_least_user({port}, target, "redisson", "") + " ";
  expect_success(target, "redisson");
  std::istringstream rules{acl.substr(acl.find('&'))};
  for (std::string rule; rules >> rule;) {
    SCOPED_TRACE(rule);
    std::string less = acl;
    less.erase(less.find(rule + " "), rule.size());
    redis(port, fmt::format("ACL SETUSER u reset resetchannels\n{} >secret", less));
    refusal(target, "redisson", "stop.samples=1000 wait=100ms");
  }
}

}  // namespace
}  // namespace lockmark::cli
