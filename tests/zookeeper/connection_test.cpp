// Servers and proxies that refuse, limit or break connections.
#include <algorithm>
#include <future>
#include <map>

#include "deploy/local/certificates.hpp"
#include "drivers/zookeeper/zookeeper.hpp"
#include "tests/zookeeper/test_server.hpp"

namespace lockmark::zookeeper {
namespace {

using testing::HasSubstr;

// Adds a proxy. Its configuration is `text` followed by the address on which it listens.
void add_proxy(local::site& where, local::plan& plan, arguments argv, const std::string& text) {
  local::server_spec proxy;
  proxy.name = fmt::format("proxy-{}", plan.servers.size());
  proxy.port = where.ports.take(proxy.name);
  const auto file = where.folder(proxy.name) / "proxy.conf";
  proxy.files = {{file, fmt::format("{}127.0.0.1:{}\n", text, proxy.port)}};
  proxy.argv = std::move(argv);
  proxy.argv.push_back(file);
  proxy.ready = {"ruok", [](std::string_view reply) {
                   return reply == "imok" ? local::verdict::ready : local::verdict::more;
                 }};
  plan.servers.push_back(std::move(proxy));
}

// Opens ZooKeeper's own TLS port, and adds a tunnel to it that verifies the certificate.
void add_tls_tunnel(local::site& where, local::plan& plan, int tls_port) {
  local::server_spec& server = plan.servers[0];
  const std::string folder = where.folder(server.name);
  // Debian's zookeeper.jar does not list all the jars that TLS needs.
  std::string& class_path = *std::next(std::ranges::find(server.argv, "-cp"));
  for (const char* jar : {"codec", "resolver", "transport-native-unix-common"})
    class_path += fmt::format(":/usr/share/java/netty-{}.jar", jar);
  server.prepare = {
      local::authority_certificate(where, folder),
      local::server_certificate(where, folder),
      {"create the key store",
       {"/bin/sh", "-c", R"(cd "$0" && cat server.key server.pem > store.pem)", folder}}};
  server.files[0].text += fmt::format(
      "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory\n"
      "secureClientPort={0}\nsecureClientPortAddress=127.0.0.1\nssl.clientAuth=none\n"
      "ssl.keyStore.location={1}/store.pem\nssl.trustStore.location={1}/ca.pem\n",
      tls_port, folder);
  add_proxy(where, plan, {where.program("stunnel4", "stunnel4")},
            fmt::format("foreground = yes\n[zookeeper]\nclient = yes\nconnect = 127.0.0.1:{}\n"
                        "CAfile = {}/ca.pem\nverifyChain = yes\ncheckHost = localhost\naccept = ",
                        tls_port, folder));
}

TEST(connection, tls_works_through_a_tunnel) {
  local::port_source ports(std::nullopt);
  const int tls_port = ports.take("tls");
  const test_server server(
      "", [&](local::site& where, local::plan& plan) { add_tls_tunnel(where, plan, tls_port); });
  expect_success(run_briefly(server.url(1)));
}

TEST(connection, read_only_mode_is_named) {
  const test_server server("initLimit=5\nsyncLimit=2\n", [](local::site& where, local::plan& plan) {
    local::server_spec& member = plan.servers[0];  // the only one of three that runs
    member.argv.insert(member.argv.begin() + 1, "-Dreadonlymode.enabled=true");
    member.files.push_back({where.folder(member.name) / "myid", "1\n"});
    member.files[0].text += fmt::format("dataDir={}\n", where.folder(member.name).string());
    for (int id = 1; id <= 3; ++id) {
      member.files[0].text +=
          fmt::format("server.{}=127.0.0.1:{}:{}\n", id, where.ports.take(member.name),
                      where.ports.take(member.name));
    }
  });
  expect_refusal(run_briefly(server.url()), "read-only mode");
}

TEST(connection, a_proxy_may_reject_or_ignore_four_letter_words) {
  const test_server server("", [](local::site& where, local::plan& plan) {
    for (const char* when : {"", "WAIT_END"}) {
      add_proxy(
          where, plan, {where.program("haproxy", "haproxy"), "-db", "-f"},
          fmt::format("global\nmaxconn 100\nlisten zookeeper\nmode tcp\nserver one 127.0.0.1:{}\n"
                      "tcp-request inspect-delay 60s\n"
                      "acl word req.payload(0,4) -m str srvr conf mntr cons\n"
                      "tcp-request content reject if word {}\nbind ",
                      plan.servers[0].port, when));
    }
  });
  for (const std::size_t proxy : {1U, 2U}) {
    const command_result run = run_briefly(server.url(proxy));
    expect_success(run);
    EXPECT_EQ(run.json.at("provenance").at("server").at("server.version"), "unknown");
    EXPECT_THAT(run.json.at("provenance").at("preflight").dump(),
                testing::Not(HasSubstr("do not answer")));
  }
}

task<void> expect_no_room(std::string url) {
  expect_refusal(run_briefly(url, {"load.instances=8"}), "other connections from this address");
  co_return;
}

TEST(connection, max_client_cnxns_counts_other_clients_of_the_same_host) {
  const test_server server("maxClientCnxns=12\n");
  const int before = server.node_count();
  expect_refusal(run_briefly(server.url(), {"load.instances=12"}), "maxClientCnxns");
  server.with_sessions(
      5, [&](loop&, const std::shared_ptr<handle>&) { return expect_no_room(server.url()); });
  expect_success(run_briefly(server.url(), {"load.instances=8"}));
  EXPECT_EQ(server.node_count(), before);
}

// An orphaned node would block the key for the rest of the run, because the sessions survive.
TEST(connection, session_bound_locks_continue_after_brief_cuts) {
  const std::string job = std::filesystem::absolute("tests/zookeeper/blips.yaml");
  std::map<std::string_view, std::future<command_result>> runs;
  for (const lock_kind& lock : kinds()) {
    if (lock.promises != safety::session) continue;
    runs[lock.name] = std::async(std::launch::async, run_job, job, open_server().url(),
                                 arguments{fmt::format("lock={}", lock.name)});
  }
  for (auto& [lock, pending] : runs) {
    const command_result run = pending.get();
    ASSERT_TRUE(passed_or_noisy(run)) << lock;
    EXPECT_GT(run.json.at("cost_per_acquire").at("reconnects"), 0) << lock;
    EXPECT_LT(run.json.at("longest_gap").at("length_ns"), 4e9) << lock;
  }
}

}  // namespace
}  // namespace lockmark::zookeeper
