// Idle timeouts, failovers, memory limits and clean-up on a server that others use too.
#include <csignal>

#include "tests/redis/fixture.hpp"

namespace lockmark::cli {
namespace {

class shared_redis : public redis_environment {
 protected:
  bool wait_for(int port, const std::string& command, std::string_view text) {
    return local::eventually([&] { return contains(redis(port, command), text); }, time_limit);
  }

  // Returns once a lock has been acquired with SETNX and PEXPIRE.
  bool wait_for_grant(int port) {
    redis(port, "CONFIG RESETSTAT");
    return wait_for(port, "INFO commandstats", "cmdstat_pexpire:");
  }
};

TEST_F(shared_redis, idle_connections_are_replaced) {
  const int port = start_redis("timeout 1");
  program watched(
      lockmark(run_command(url(port), "redisson",
                           "options.watchdog=true lease=7500ms hold=5100ms load.think=1s "
                           "load.instances=1 load.clients=1 stop.samples=1")),
      dir_.path());
  const json result = expect_success(url(port), "set_nx_px", "load.think=2500ms stop.samples=8");
  EXPECT_GT(result.at("cost_per_acquire").at("reconnects"), 0);
  EXPECT_THAT(result.dump(), HasSubstr("connections that are idle for 1 s"));
  const json renewed = result_of(watched.wait(time_limit));
  EXPECT_EQ(renewed.at("counts").at("release_doubt"), 0);
  EXPECT_THAT(renewed.dump(), Not(HasSubstr("closed the connection")));
}

TEST_F(shared_redis, idle_tls_connections_are_kept_until_the_server_closes_them) {
  const auto server = local::cluster::start("redis-tls");
  const std::string& target = server.target();
  const json kept = expect_success(target, "redisson", "load.think=150ms");
  EXPECT_EQ(kept.at("cost_per_acquire").at("reconnects"), 0);
  const auto query = target.find("?ca=");
  ASSERT_EQ(output_of({"redis-cli", "-u", target.substr(0, query), "--cacert",
                       target.substr(query + 4), "CONFIG", "SET", "timeout", "1"},
                      dir_.path()),
            "OK\n");
  const json replaced = expect_success(target, "redisson", "load.think=2500ms stop.samples=5");
  EXPECT_GT(replaced.at("cost_per_acquire").at("reconnects"), 0);
}

TEST_F(shared_redis, a_run_survives_a_brief_failover) {
  const int port = start_redis();
  const taken_port master{false};
  program p(
      lockmark(run_command(url(port), "lua",
                           "stop.duration=100s give_up_after=1m lease=10m command_timeout=1m")),
      dir_.path());
  for (const std::string error : {"READONLY", "MASTERDOWN"}) {
    ASSERT_TRUE(wait_for_grant(port)) << p.err();
    redis(port, fmt::format("CONFIG SET replica-serve-stale-data {}\nREPLICAOF 127.0.0.1 {}",
                            error == "READONLY" ? "yes" : "no", master.number()));
    ASSERT_TRUE(wait_for(port, "INFO errorstats", error));
    ASSERT_TRUE(wait_for(port, "INFO commandstats", "client|setname")) << "no client reconnected";
    redis(port, "REPLICAOF NO ONE");
  }
  ASSERT_TRUE(wait_for_grant(port)) << p.err();
  p.signal(SIGINT);
  const ended e = p.wait(time_limit);
  EXPECT_EQ(json::parse(e.out).at("run").at("status"), "interrupted") << e.err;
  EXPECT_THAT(e.out, AnyOf(HasSubstr("READONLY"), HasSubstr("MASTERDOWN")));
}

TEST_F(shared_redis, a_run_gives_up_on_a_server_that_stays_read_only) {
  const int port = start_redis();
  const taken_port master{false};
  program p(lockmark(run_command(url(port), "lua",
                                 "stop.duration=100s give_up_after=1s wait=1s command_timeout=1s")),
            dir_.path());
  ASSERT_TRUE(wait_for_grant(port)) << p.err();
  redis(port, fmt::format("REPLICAOF 127.0.0.1 {}", master.number()));
  const ended e = p.wait(time_limit);
  EXPECT_EQ(json::parse(e.out).at("run").at("complete"), false) << e.err;
  EXPECT_THAT(e.out + e.err, HasSubstr("READONLY"));
}

TEST_F(shared_redis, a_run_stops_before_it_evicts_other_keys) {
  const int port = start_redis("maxmemory 20mb\nmaxmemory-policy allkeys-lru");
  // Leaves about 1.5 MB below the reserve. Each fenced lock keeps a counter.
  for (int i = 0; i < 15; ++i) redis(port, fmt::format("SETRANGE other:{} 1040000 x", i));
  const ended e =
      execute(run_command(url(port), "redisson_fenced",
                          "keys=uniform(30000) hold=0s load.think=0s stop.duration=100s prefix=" +
                              std::string(120, 'p')));
  EXPECT_THAT(e.err, HasSubstr("more load could cause evictions"));
  EXPECT_THAT(refusal(url(port), "lua", "load.clients=100"), HasSubstr("raise maxmemory"));
  EXPECT_THAT(redis(port, "INFO stats"), HasSubstr("evicted_keys:0"));
  EXPECT_EQ(redis(port, "DBSIZE"), "15\n");
}

TEST_F(shared_redis, clean_spares_similar_keys_and_a_paused_run) {
  const int port = start_redis("rename-command KEYS ''");
  program paused(
      lockmark(run_command(url(port), "redisson_fenced", "prefix=a*/ stop.duration=100s")),
      dir_.path());
  ASSERT_TRUE(wait_for(port, "SCAN 0 COUNT 100", "redisson_lock_token"));
  paused.signal(SIGSTOP);
  // As if the pause had outlasted the marker's key.
  EXPECT_EQ(redis(port, "DEL " + redis(port, "PUBSUB CHANNELS *:running")), "1\n");
  const std::string id = "20260101000000ab12";
  const words ours{"a*/lockmark:" + id + ":k0",
                   "a*/redisson_lock_queue:{a*/lockmark:" + id + ":k0}",
                   "redisson_lock_timeout:{a*/lockmark:" + id + ":k0}"};
  const words others{"ab/lockmark:" + id + ":k0", "lockmark:" + id + ":k0", "a*/lockmark:prod:k0",
                     "copy:" + ours[0]};
  for (const words& keys : {ours, others}) {
    for (const std::string& key : keys) redis(port, fmt::format("SET {} 1", key));
  }
  const ended e = execute({"clean", url(port), "--prefix", "a*/", "--yes"});
  EXPECT_EQ(e.status, 0) << e.err;
  for (const std::string& key : ours) EXPECT_EQ(redis(port, "EXISTS " + key), "0\n") << key;
  for (const std::string& key : others) EXPECT_EQ(redis(port, "EXISTS " + key), "1\n") << key;
  EXPECT_THAT(redis(port, "SCAN 0 COUNT 100"), HasSubstr("redisson_lock_token"));
}

}  // namespace
}  // namespace lockmark::cli
