// A run's first contact with a real server: what it refuses and says of itself, and how the table
// is created.
#include "drivers/sql/testing/first_contact.hpp"

#include <gmock/gmock.h>

#include "drivers/mysql/testing/server_fixture.hpp"
#include "drivers/sql/testing/scripted_server.hpp"

namespace lockmark::mysql {
namespace {

using namespace std::chrono_literals;
using testing::AllOf;
using testing::HasSubstr;

task<void> open_too_many(server& s) {
  const std::string limit = co_await s.look("SELECT @@max_connections");
  co_await must(s.admin, "lower", "SET GLOBAL max_connections=10", s.in(enough));
  std::string said;
  try {
    co_await s.open(30);
  } catch (const no_server& e) {
    said = e.what();
  }
  EXPECT_THAT(said, HasSubstr("reached a connection limit"));
  co_await must(s.admin, "raise", "SET GLOBAL max_connections=" + limit, s.in(enough));
}

// A server without room for the clients is reported as full.
TEST_F(server, too_many_connections_are_a_sentence) {
  play(open_too_many);
}

task<void> describe(server& s) {
  const description d = co_await s.locks->prepare(s.l, s.in(enough));
  const std::map<std::string, std::string> said(d.begin(), d.end());
  EXPECT_EQ(said.count("server.version"), 1U);
  EXPECT_EQ(said.count("server.flavour"), 1U);
  EXPECT_EQ(said.count("server.innodb_flush_log_at_trx_commit"), 1U);
  EXPECT_EQ(said.count("server.durability"), 1U);
  // MariaDB from 11.1 on has both names.
  EXPECT_GE(said.count("server.tx_isolation") + said.count("server.transaction_isolation"), 1U);
  const server_counters c = co_await s.locks->counters(s.l, s.in(enough));
  EXPECT_GT(c.at("commands"), 0U);
  EXPECT_GT(c.at("cmd.select"), 0U);
  EXPECT_EQ(c.count("innodb_row_lock_waits"), 1U);
}

// A run's provenance and the server's counters are there.
TEST_F(server, describes_the_server) {
  play(describe);
}

task<void> prepare_behind(server& s, time_point deadline, bool& done) {
  co_await s.locks->prepare(s.l, deadline);
  done = true;
}

task<void> create_late(server& s) {
  co_await s.locks->wipe(s.l, s.in(enough));
  co_await must(s.admin, "stop all writes", "FLUSH TABLES WITH READ LOCK", s.in(enough));
  const time_point contact_by = s.in(3s);
  bool done = false;
  scope side(s.l);
  side.spawn(prepare_behind(s, contact_by, done));
  co_await s.l.sleep_until(contact_by + 100ms);
  EXPECT_FALSE(done) << "nothing delays a CREATE TABLE";
  co_await must(s.admin, "let all write", "UNLOCK TABLES", s.in(enough));
  co_await side.join();
  EXPECT_TRUE(done);
}

// Creating a table takes as long as the server's disk; only a silent server ends a run in seconds.
TEST_F(server, creates_its_table_after_the_deadline_for_contact) {
  play(create_late);
}

struct no_login : server {};

// A wrong password is refused with a sentence that does not repeat it.
TEST_F(no_login, wrong_password) {
  EXPECT_THAT(sql::login_error(*this, where, "hush"),
              AllOf(HasSubstr("refused the login"), HasSubstr("1045")));
}

// A missing database.
TEST_F(no_login, unknown_database) {
  endpoint e = where;
  e.database = "lockmark_nowhere";
  EXPECT_THAT(sql::login_error(*this, e, e.password),
              AllOf(HasSubstr("lockmark_nowhere"), HasSubstr("not exist")));
}

// No listener.
TEST_F(no_login, closed_port) {
  endpoint e = where;
  e.port = 1;
  EXPECT_THAT(sql::login_error(*this, e, "hush"), HasSubstr("cannot connect to the server"));
}

// A listener that accepts connections and stays silent.
TEST_F(no_login, silent_server) {
  const sql::loopback_listener listener;
  endpoint e = where;
  e.port = listener.port;
  EXPECT_THAT(sql::login_error(*this, e, "hush", 400ms), HasSubstr("the login timed out"));
}

}  // namespace
}  // namespace lockmark::mysql
