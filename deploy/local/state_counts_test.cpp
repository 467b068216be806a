// Each test leaks known state through the server's own client, and expects exactly that growth.
#include "deploy/local/state_counts.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <csignal>

#include "deploy/local/ask.hpp"
#include "deploy/local/cluster.hpp"
#include "deploy/local/shell.hpp"

namespace lockmark::local {
namespace {

// The shell script has $port of the first server, and runs in the cluster's directory. Its
// background clients end with the cluster, or within a minute.
void expect_growth(const char* topology, std::string_view script, const state_counts& growth) {
  SCOPED_TRACE(topology);
  const auto servers = cluster::start(topology, {.counts_state = true});
  state_counts expected = count_state(servers.info());
  EXPECT_EQ(count_state(servers.info()), expected);
  const ran leak =
      run_shell(fmt::format("set -e; cd '{}'; port={}; url='{}'\n{}", servers.directory(),
                            servers.servers().front().port, servers.target(), script),
                std::chrono::seconds{60});
  ASSERT_EQ(leak.status, 0) << leak.output;
  for (const auto& [noun, more] : growth) expected[noun] += more;
  eventually([&] { return count_state(servers.info()) == expected; }, std::chrono::seconds{30});
  EXPECT_EQ(count_state(servers.info()), expected);
}

TEST(state_counts, of_redis) {
  for (const char* topology : {"redis", "redis-sentinel", "redis-cluster"}) {
    expect_growth(topology, R"(r="redis-cli -c -p $port"
        $r set a 1; $r set gone 1; $r del gone; $r rpush b 1 2 3; $r zadd c 1 x; $r hset d f v
        $r subscribe one two >/dev/null 2>&1 &
        $r psubscribe 'p*' >/dev/null 2>&1 &)",
                  {{"keys", 4}, {"collection elements", 5}, {"subscriptions", 3}});
  }
}

TEST(state_counts, over_tls) {
  expect_growth("redis-tls", R"(redis-cli --cacert redis/ca.pem -u "${url%%\?*}" -n 3 set a 1)",
                {{"keys", 1}});
  expect_growth("etcd-tls", R"(login=${url#*//}
      etcdctl --cacert etcd/ca.pem --endpoints https://127.0.0.1:$port --user "${login%%@*}" \
        --command-timeout 30s put lockmark/a 1)",
                {{"keys", 1}});
}

TEST(state_counts, of_etcd) {
  expect_growth("etcd-3", R"(e="etcdctl --endpoints 127.0.0.1:$port --command-timeout 30s"
      $e put a 1; $e put a 2; $e put gone 1; $e del gone; $e lease grant 600; $e lease grant 600
      timeout 40 $e watch a >/dev/null 2>&1 &)",
                {{"keys", 1}, {"leases", 2}, {"watchers", 1}});
}

TEST(state_counts, of_zookeeper) {
  expect_growth("zookeeper", R"((printf 'create /a\ncreate /a/b\nget -w /a\n'; sleep 40) |
      java -cp '/usr/share/java/zookeeper.jar:/usr/share/java/commons-cli.jar' \
        org.apache.zookeeper.ZooKeeperMain -server 127.0.0.1:$port >/dev/null 2>&1 &)",
                {{"nodes", 2}, {"watches", 1}});
}

TEST(state_counts, of_mariadb) {
  constexpr std::string_view script = R"sh(
      m="mariadb --no-defaults -uroot -S mariadb/data/mariadb.sock lockmark"
      $m -e 'CREATE TABLE `a``b` (n INT); INSERT INTO `a``b` VALUES (1), (2);
             CREATE TABLE t (n INT); INSERT INTO t VALUES (1)'
      $m -e "DO GET_LOCK('a', 0), GET_LOCK('b', 0); PREPARE p FROM 'SELECT 1'; BEGIN;
             SELECT * FROM t FOR UPDATE; DO SLEEP(60)" >/dev/null 2>&1 &)sh";
  expect_growth("mysql", script,
                {{"tables", 2},
                 {"rows", 3},
                 {"user locks", 2},
                 {"prepared statements", 1},
                 {"open transactions", 1}});
}

TEST(state_counts, of_postgres) {
  for (const char* topology : {"postgres", "postgres-replicated", "postgres-pgbouncer"}) {
    expect_growth(topology,
                  R"sh(case $url in *,*) url="${url%%\?*}?target_session_attrs=primary";; esac
        psql -X "$url" -c 'CREATE TABLE "a b" (n int); INSERT INTO "a b" VALUES (1), (2)'
        psql -X "$url" -c 'SELECT pg_advisory_lock(1), pg_sleep(60)' >/dev/null 2>&1 &)sh",
                  {{"tables", 1}, {"rows", 2}, {"advisory locks", 1}, {"open transactions", 1}});
  }
}

TEST(state_counts, are_steady_in_the_other_topologies) {
  for (const char* topology : {"redis-independent", "zookeeper-3", "mysql-tls", "mysql-replicated",
                               "mysql-galera", "postgres-tls"}) {
    expect_growth(topology, "true", {});
  }
}

TEST(state_counts, are_not_guessed_for_a_dead_server) {
  auto servers = cluster::start("redis");
  servers.kill("redis", SIGKILL);
  EXPECT_THROW(count_state(servers.info()), start_error);
}

}  // namespace
}  // namespace lockmark::local
