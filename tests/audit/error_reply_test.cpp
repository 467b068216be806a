// The audit's proxy between real clients and real servers: injected errors and traces.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <future>
#include <set>

#include "deploy/local/cluster.hpp"
#include "drivers/framing/framing.hpp"
#include "drivers/zookeeper/connection/handle.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/job/faults/proxy/sockets.hpp"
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
        EXPECT_TRUE(proxy.fail_stopped_request(error));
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
  std::size_t error = 0;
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

TEST(error_replies, reject_a_redis_write_with_each_error) {
  failing_server redis{"redis"};
  for (const std::string code : {"LOADING", "READONLY", "NOREPLICAS"}) {
    ++redis.error;
    const std::string output = redis.output_of(fmt::format(
        "printf '%s\\n' 'SET doomed 1' MULTI 'SET a 1' 'EXEC doomed' DBSIZE | redis-cli -p {}",
        redis.port()));
    EXPECT_THAT(output, StartsWith(code));
    EXPECT_THAT(output, HasSubstr("EXECABORT Transaction discarded because of: " + code));
    EXPECT_THAT(output, testing::EndsWith("\n0\n"));
  }
}

// Sends inline commands, and expects exactly these replies.
task<void> expect_replies(loop& l, int client, std::string_view commands,
                          std::string_view replies) {
  EXPECT_EQ(send(client, commands.data(), commands.size(), MSG_NOSIGNAL), std::ssize(commands));
  std::string received;
  std::array<char, 256> buffer{};
  for (const time_point end = l.now() + 60s; received.size() < replies.size() && l.now() < end;) {
    co_await l.sleep_for(1ms);
    const ssize_t size = recv(client, buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (size > 0) received.append(buffer.data(), static_cast<std::size_t>(size));
  }
  EXPECT_EQ(received, replies);
}

task<void> read_redis_expiries(failing_server& redis, int client) {
  loop& l = redis.here;
  co_await expect_replies(
      l, client, "SELECT 3\nSET a 1 EX 600\nEVAL \"redis.call('incr', KEYS[2])\" 2 none b\n",
      "+OK\r\n+OK\r\n$-1\r\n");
  key_expiries found = co_await redis.proxy.read_expiries(l.now() + 60s);
  EXPECT_EQ(found.size(), 2U);
  EXPECT_TRUE(found["a"] > 400s && found["a"] <= 600s);
  co_await expect_replies(l, client, "MULTI\nDEL a\n", "+OK\r\n+QUEUED\r\n");
  found = co_await redis.proxy.read_expiries(l.now() + 20ms);
  EXPECT_TRUE(found.empty());
  co_await expect_replies(l, client, "EXEC\n", "*1\r\n:1\r\n");
  found = co_await redis.proxy.read_expiries(l.now() + 60s);
  EXPECT_EQ(found.size(), 1U);
  EXPECT_EQ(found["b"], duration::max());
}

TEST(expiries, are_read_on_the_connection_of_a_redis_client) {
  failing_server redis{"redis"};
  const unique_fd client{socket(AF_INET, SOCK_STREAM, 0)};
  const auto at = faults::resolve("127.0.0.1", redis.port());
  ASSERT_EQ(connect(client.get(), at.generic(), at.size), 0);
  run_to_end(redis.here, read_redis_expiries(redis, client.get()));
  EXPECT_EQ(redis.replies.size(), 5U);
  EXPECT_EQ(redis.proxy.session_timeout(), std::nullopt);
}

TEST(error_replies, abort_a_postgres_transaction_with_each_conflict) {
  failing_server postgres{"postgres"};
  for (const std::string code : {"40001", "40P01", "55P03"}) {
    ++postgres.error;
    postgres.replies.clear();
    const std::string output = postgres.output_of(
        fmt::format("psql -X 'postgres://{}:{}@{}/{}?sslmode=disable' -v VERBOSITY=verbose "
                    "-c 'CREATE TEMP TABLE t (n int)' -c BEGIN -c 'INSERT INTO t VALUES (1)' "
                    "-c 'UPDATE t SET n = 2 -- doomed' -c COMMIT -c 'SELECT count(*) FROM t'",
                    postgres.target.user, postgres.target.password, postgres.proxy.address(),
                    postgres.target.path));
    EXPECT_THAT(output, HasSubstr(code));
    EXPECT_THAT(postgres.replies,
                testing::ElementsAre("CREATE TABLE", "BEGIN", "INSERT 0 1",
                                     StartsWith("ERROR " + code), "ROLLBACK", "(\"0\")"));
  }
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

TEST(error_replies, roll_a_mysql_transaction_back_at_a_deadlock_but_not_at_a_timeout) {
  failing_server mysql{"mysql"};
  for (const auto& [code, state] : {std::pair{"ERROR 1205 (HY000)", R"(("1", "1"))"},
                                    std::pair{"ERROR 1213 (40001)", R"(("0", "0"))"}}) {
    ++mysql.error;
    const std::string output = mysql.output_of(fmt::format(
        "printf '%s;\\n' 'CREATE TEMPORARY TABLE t (n int)' BEGIN 'INSERT INTO t VALUES (1)' "
        "'DELETE /* doomed */ FROM t' 'SELECT count(*), @@in_transaction FROM t' | "
        "mariadb --no-defaults --force --comments --skip-ssl -h127.0.0.1 -P{} -u{} "
        "--password={} {}",
        mysql.port(), mysql.target.user, mysql.target.password, mysql.target.path));
    ASSERT_THAT(output, HasSubstr(code));
    EXPECT_EQ(mysql.replies.back(), state);
  }
}

TEST(error_replies, reject_an_etcd_write_with_each_error_on_both_interfaces) {
  failing_server etcd{"etcd"};
  const std::string etcdctl = "ETCDCTL_API=3 etcdctl --endpoints " + etcd.proxy.address();
  const auto post = [&etcd](std::string_view path, std::string_view json) {
    return etcd.output_of(fmt::format(
        "python3 -c 'import http.client, sys; c = http.client.HTTPConnection(sys.argv[1]); "
        "c.request(\"POST\", *sys.argv[2:]); r = c.getresponse(); print(r.status, r.read())' "
        "{} /v3/{} '{}'",
        etcd.proxy.address(), path, json));
  };
  for (const auto& [status, text] : {std::pair{"429", "etcdserver: too many requests"},
                                     std::pair{"503", "etcdserver: request timed out"}}) {
    ++etcd.error;
    EXPECT_THAT(etcd.output_of(etcdctl + " put doomed 1"), HasSubstr(text));
    EXPECT_THAT(post("kv/txn", R"({"success":[{"request_put":{"key":"ZG9vbWVk"}}]})"),
                testing::AllOf(StartsWith(status), HasSubstr(text)));
  }
  EXPECT_EQ(etcd.output_of(etcdctl + " get --prefix doom"), "");
  etcd.output_of(etcdctl + " lease grant 30");
  EXPECT_EQ(etcd.proxy.session_timeout(), 30s);
  post("lease/grant", R"({"TTL":20})");
  EXPECT_EQ(etcd.proxy.session_timeout(), 20s);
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

task<void> use_zookeeper(failing_server& server, int code) {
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
  EXPECT_EQ(created.code, code);
  const auto removed = co_await session->remove_all(batch, deadline);
  EXPECT_EQ(removed.code, code);
  const auto listed = co_await session->children(root, nullptr, deadline);
  EXPECT_THAT(listed.names, testing::ElementsAre("zookeeper"));
  session->close();
  is_done = true;
  co_await tasks.join();
}

TEST(error_replies, time_out_a_zookeeper_operation) {
  failing_server server{"zookeeper"};
  run_to_end(server.here, use_zookeeper(server, -7));
  EXPECT_THAT(server.replies, Contains("OperationTimeout"));
  EXPECT_EQ(server.connections.size(), 1U);
}

TEST(error_replies, throttle_a_zookeeper_operation) {
  failing_server server{"zookeeper"};
  server.error = 1;
  run_to_end(server.here, use_zookeeper(server, -127));
  EXPECT_THAT(server.replies, Contains("ThrottledOp"));
  EXPECT_EQ(server.proxy.session_timeout(), 20s);
}

}  // namespace
}  // namespace lockmark::audit
