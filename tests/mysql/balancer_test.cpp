// Two writable servers with the same server_id behind a round-robin TCP balancer.
#include <fstream>

#include "deploy/local/ports.hpp"
#include "drivers/mysql/connection/killer.hpp"
#include "harness/api/server_admin.hpp"
#include "tests/mysql/environment.hpp"

namespace lockmark::mysql {
namespace {

const local::cluster& second_server() {
  static const auto server = local::cluster::start("mysql");
  return server;
}

struct balancer : environment {
  balancer() {
    reset(second_server());
    url = url_at(port);
    start({&first_server(), &second_server()});
  }

  void start(const std::vector<const local::cluster*>& backends) {
    haproxy.reset();
    std::ofstream config{dir / "haproxy.cfg"};
    config << "global\n nbthread 1\n maxconn 100\nlisten db\n mode tcp\n balance roundrobin\n"
           << " timeout connect 20s\n timeout client 60s\n timeout server 60s\n"
           << " bind 127.0.0.1:" << port << "\n";
    for (const local::cluster* backend : backends) {
      config << fmt::format(" server s{0} 127.0.0.1:{0}\n", backend->servers()[0].port);
    }
    config.close();
    haproxy = std::make_unique<cli::program>(
        arguments{"/usr/sbin/haproxy", "-W", "-db", "-f", (dir / "haproxy.cfg").string()},
        dir.path());
    EXPECT_TRUE(haproxy->says("Loading success")) << haproxy->err();
  }

  unsigned long reconnect(connection& c, const endpoint& where) {
    c.quit();
    finish(connect_or_throw(c, where, deadline()));
    return c.id();
  }

  const std::string first_url = url;
  const std::string second_url = url_at(second_server().servers()[0].port);
  local::port_source ports{std::nullopt};
  const int port = ports.take("haproxy");
  std::unique_ptr<cli::program> haproxy;
};

// The waiter reaches the first server and its KILL the second, where a query of the same account
// runs under the waiter's connection id.
TEST_F(balancer, kill_spares_a_foreign_connection_with_the_same_id) {
  const endpoint first = read_servers(first_url).hosts[0];
  const endpoint second = read_servers(second_url).hosts[0];
  traffic unused;
  connection gate{l, unused};
  connection foreign{l, unused};
  connection observer{l, unused};
  reconnect(gate, second);
  ASSERT_EQ(finish(gate.query("SELECT GET_LOCK('gate', 0)", deadline())).scalar(), "1");
  reconnect(foreign, second);
  reconnect(observer, first);
  while (observer.id() + 1 < foreign.id()) reconnect(observer, first);
  while (foreign.id() < observer.id() + 1) reconnect(foreign, second);
  foreign.send("SELECT GET_LOCK('gate', 60)");

  const endpoint balanced = read_servers(url).hosts[0];
  connection waiter{l, unused};
  reconnect(waiter, balanced);
  killer waits{l, unused, ""};
  finish(waits.tag(waiter, deadline()));
  ASSERT_EQ(finish(observer.query("SELECT MAX(ID) FROM information_schema.PROCESSLIST", deadline()))
                .scalar(),
            std::to_string(foreign.id()));
  EXPECT_EQ(finish(waits.wait(waiter, "SELECT SLEEP(3)", within(1ms))).scalar(), "0");
  gate.quit();
  EXPECT_EQ(finish(foreign.take(deadline())).scalar(), "1") << "the foreign query was killed";

  // After one KILL has failed, no other is sent.
  EXPECT_EQ(finish(waits.wait(waiter, "SELECT SLEEP(1)", within(1ms))).scalar(), "0");
  EXPECT_EQ(sql("SHOW GLOBAL STATUS LIKE 'Com_kill'", second_server()), "Com_kill\t1");
}

TEST_F(balancer, kill_ends_a_statement_without_a_time_limit_on_a_single_server) {
  start({&first_server()});
  const endpoint balanced = read_servers(url).hosts[0];
  traffic unused;
  connection waiter{l, unused};
  reconnect(waiter, balanced);
  killer waits{l, unused, ""};
  finish(waits.tag(waiter, deadline()));
  EXPECT_FALSE(finish(waits.wait(waiter, "SELECT SLEEP(600)", within(1s))).unknown);
  EXPECT_EQ(finish(waiter.query("SELECT 7", deadline())).scalar(), "7");
}

TEST_F(balancer, doctor_fails_and_leaves_no_table) {
  EXPECT_THAT(details(doctor("mysql/for_update"), "failed"), HasSubstr("do not share their locks"));
  EXPECT_EQ(tables() + tables(second_server()), "");
}

TEST_F(balancer, wipe_finds_the_server_with_the_table_or_reports_it) {
  const auto d = make(for_update(), url);
  finish(d->prepare(l, deadline()));
  ASSERT_NE(tables(), "");
  start({&second_server()});
  EXPECT_THAT([&] { finish(d->wipe(l, deadline())); },
              testing::ThrowsMessage<no_server>(HasSubstr("may remain")));
  start({&second_server(), &first_server()});
  finish(d->wipe(l, deadline()));
  EXPECT_EQ(tables(), "");
}

TEST_F(balancer, clean_reaches_every_server) {
  finish(make(for_update(), first_url)->prepare(l, deadline()));
  finish(make(shedlock(), second_url)->prepare(l, deadline()));
  EXPECT_EQ(cli::run(dir.path(), {"clean", url, "--yes"}).status, 0);
  EXPECT_EQ(tables() + tables(second_server()), "");
}

TEST_F(balancer, writes_that_reach_only_a_replica_are_no_sign_of_a_run) {
  const std::string table = "app_db.lockmark_20261225101500ab12_shedlock";
  sql("CREATE TABLE " + table + " (name INT)");
  set_global("read_only", "1");
  const auto observer = make_admin(l, {url, {"other", {}}, {}});
  const stored_run before = finish(observer->list_runs(deadline())).at(0);
  EXPECT_THAT(before.contents, HasSubstr("only on a read-only server"));
  sql("INSERT INTO " + table + " VALUES (1)");
  EXPECT_EQ(finish(observer->list_runs(deadline())).at(0).activity, before.activity);
}

}  // namespace
}  // namespace lockmark::mysql
