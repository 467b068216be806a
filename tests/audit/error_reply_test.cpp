// The audit's proxy between real clients and real servers: injected errors and traces.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <algorithm>
#include <future>
#include <set>

#include "deploy/local/cluster.hpp"
#include "drivers/framing/framing.hpp"
#include "drivers/zookeeper/connection/handle.hpp"
#include "harness/async/scope.hpp"
#include "studies/audit/stage/message_proxy.hpp"
#include "tests/support/test_program.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;
using testing::Contains;
using testing::HasSubstr;
using testing::StartsWith;

// A local server behind a proxy that fails each request that contains "doomed".
class failing_server {
 public:
  explicit failing_server(const std::string& topology)
      : cluster_(local::cluster::start(topology)),
        target(*config::parse_target(cluster_.target())),
        proxy(here, target.hosts, framing::for_scheme(topology)) {
    proxy.on_message = [this](std::uint64_t connection, const wire_message& message) {
      if (message.role != wire_role::reply) return;
      replies.push_back(message.text);
      connections.insert(connection);
    };
  }

  task<void> inject_until(std::function<bool()> is_done) {
    const auto is_doomed = [](const wire_message& request) {
      return request.text.find("doomed") != std::string::npos ||
             request.bytes.find("doomed") != std::string::npos;
    };
    proxy.stop_at({is_doomed});
    while (!is_done()) {
      if (proxy.state().stopped) {
        EXPECT_TRUE(proxy.fail_stopped_request());
        proxy.resume();
        proxy.stop_at({is_doomed});
      }
      co_await here.sleep_for(1ms);
    }
  }

  // The output and the errors of a shell command.
  std::string output_of(const std::string& command) {
    const cli::scratch folder;
    auto output = std::async(std::launch::async, [&] {
      return cli::output_of({"sh", "-c", "(" + command + ") 2>&1; true"}, folder.path());
    });
    here.context().restart();
    run_to_end(here,
               inject_until([&] { return output.wait_for(0s) == std::future_status::ready; }));
    return output.get();
  }

  std::uint16_t port() const { return proxy.addresses().begin()->second.port; }

 private:
  local::cluster cluster_;
  real_clock clock_;

 public:
  loop here{clock_};
  config::target target;
  message_proxy proxy;
  std::vector<std::string> replies;
  std::set<std::uint64_t> connections;  // that had a reply
};

TEST(error_replies, abort_a_redis_transaction) {
  failing_server redis{"redis"};
  const std::string output = redis.output_of(
      fmt::format("printf '%s\\n' 'SET doomed 1' MULTI 'SET a 1' 'SET doomed 1' EXEC MULTI "
                  "'SET b 1' 'EXEC doomed' 'SET c 1' 'KEYS *' | redis-cli -p {}",
                  redis.port()));
  EXPECT_THAT(output, StartsWith("BUSY "));
  EXPECT_THAT(output, HasSubstr("EXECABORT Transaction discarded because of previous errors"));
  EXPECT_THAT(output, HasSubstr("EXECABORT Transaction discarded because of: BUSY"));
  EXPECT_THAT(redis.replies, Contains("[\"c\"]"));
  EXPECT_EQ(redis.connections.size(), 1U);
}

TEST(error_replies, abort_a_postgres_transaction) {
  failing_server postgres{"postgres"};
  const std::string output = postgres.output_of(fmt::format(
      "echo 7 | psql -X 'postgres://{}:{}@{}/{}?sslmode=disable' -c 'CREATE TABLE t (n int)' "
      "-c 'COPY t FROM STDIN' -c 'INSERT INTO t VALUES (1) -- doomed' "
      "-c BEGIN -c 'INSERT INTO t VALUES (2) -- doomed' -c 'INSERT INTO t VALUES (3)' -c COMMIT "
      "-c BEGIN -c 'INSERT INTO t VALUES (4)' -c 'COMMIT -- doomed' "
      "-c 'SELECT 1; SELECT 1 / 0' -c 'SELECT sum(n) FROM t'",
      postgres.target.user, postgres.target.password, postgres.proxy.address(),
      postgres.target.path));
  EXPECT_THAT(output, HasSubstr("canceling statement due to statement timeout"));
  EXPECT_THAT(postgres.replies,
              testing::ElementsAre("CREATE TABLE", "COPY 1", StartsWith("ERROR 57014"), "BEGIN",
                                   StartsWith("ERROR 57014"), StartsWith("ERROR 25P02"), "ROLLBACK",
                                   "BEGIN", "INSERT 0 1", StartsWith("ERROR 40001"),
                                   StartsWith("ERROR 22012"), "(\"7\")"));
  EXPECT_EQ(postgres.connections.size(), 1U);
}

TEST(error_replies, keep_a_mysql_transaction_open_unless_its_commit_fails) {
  failing_server mysql{"mysql"};
  for (const char* option : {"--skip-compress", "--compress"}) {
    SCOPED_TRACE(option);
    mysql.replies.clear();
    const std::string output = mysql.output_of(fmt::format(
        "printf '%s\\n' 'DELIMITER //' 'CREATE TEMPORARY TABLE t (n int)//' 'BEGIN//' "
        "'INSERT INTO t VALUES (1)//' 'INSERT INTO t /* doomed */ VALUES (2)//' 'COMMIT//' "
        "'BEGIN//' 'INSERT INTO t VALUES (4)//' 'COMMIT /* doomed */ WORK//' "
        "'SELECT 1; SELECT missing//' 'SELECT seq FROM seq_1_to_20000//' "
        "'SELECT sum(n), @@in_transaction FROM t//' | "
        "mariadb --no-defaults --force --comments --skip-ssl {} -h127.0.0.1 -P{} -u{} "
        "--password={} {}",
        option, mysql.port(), mysql.target.user, mysql.target.password, mysql.target.path));
    EXPECT_THAT(output, HasSubstr("ERROR 1317 (70100)"));
    EXPECT_THAT(output, HasSubstr("ERROR 1213 (40001)"));
    EXPECT_THAT(mysql.replies, Contains(StartsWith("ERROR 1317")));
    EXPECT_THAT(mysql.replies, Contains(StartsWith("ERROR 1054")));
    EXPECT_THAT(mysql.replies, Contains("(\"1\", \"0\")"));
  }
  EXPECT_EQ(mysql.connections.size(), 2U);
}

TEST(error_replies, make_an_etcd_call_unavailable) {
  failing_server etcd{"etcd"};
  const std::string output =
      etcd.output_of(fmt::format("export ETCDCTL_API=3 ETCDCTL_ENDPOINTS={}; etcdctl put doomed 1; "
                                 "etcdctl put a 1; etcdctl get --prefix '' --keys-only",
                                 etcd.proxy.address()));
  EXPECT_THAT(output, HasSubstr("Error: etcdserver: leader changed"));
  EXPECT_THAT(output, testing::EndsWith("OK\na\n\n"));
  EXPECT_THAT(etcd.replies, Contains("ERROR Unavailable"));
}

task<void> use_zookeeper(failing_server& server) {
  scope tasks{server.here};
  bool is_done = false;
  tasks.spawn(server.inject_until([&is_done] { return is_done; }));
  const auto session = zookeeper::handle::open(
      server.here, tasks, {zookeeper::servers_at("zookeeper://" + server.proxy.address()), 20s});
  const time_point deadline = server.here.now() + 60s;
  EXPECT_TRUE(co_await session->connected_by(deadline));
  const std::string doomed = "/doomed";
  const std::string root = "/";
  const std::vector<std::string> batch(zookeeper::deletions_per_request, doomed);
  const auto created =
      co_await session->create(doomed, root, zookeeper::node_kind::ephemeral, deadline);
  EXPECT_EQ(created.code, -7);
  const auto removed = co_await session->remove_all(batch, deadline);
  EXPECT_EQ(removed.code, -7);
  const auto listed = co_await session->children(root, nullptr, deadline);
  EXPECT_THAT(listed.names, testing::ElementsAre("zookeeper"));
  session->close();
  is_done = true;
  co_await tasks.join();
}

TEST(error_replies, time_out_a_zookeeper_operation) {
  failing_server server{"zookeeper"};
  run_to_end(server.here, use_zookeeper(server));
  EXPECT_THAT(server.replies, Contains("OperationTimeout"));
  EXPECT_EQ(server.connections.size(), 1U);
}

}  // namespace
}  // namespace lockmark::audit
