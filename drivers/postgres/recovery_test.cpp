// Timeouts, closed connections and read-only periods on a real server.
#include <gmock/gmock.h>

#include "drivers/postgres/testing/server_fixture.hpp"

namespace lockmark::postgres {
namespace {

using testing::Contains;
using testing::HasSubstr;

task<std::unique_ptr<session>> open_reporting(server& s, std::vector<std::string>& errors) {
  instance who{.id = "reporting"};
  who.on_error = [&errors](std::string_view text) { errors.emplace_back(text); };
  return s.locks->open(s.l, who, s.in(enough));
}

task<void> await_value(server& s, std::string sql, std::string expected) {
  std::string value = co_await s.look(sql);
  for (const time_point limit = s.in(enough); value != expected && s.l.now() < limit;) {
    co_await s.l.sleep_for(5ms);
    value = co_await s.look(sql);
  }
  EXPECT_EQ(value, expected) << sql;
}

task<void> disconnect_the_run(server& s) {
  return await_value(s,
                     "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity "
                     "WHERE application_name = 'lockmark " +
                         s.run.run + "'",
                     "0");
}

task<void> time_out(server& s, session& waiter, std::uint32_t client, duration wait) {
  const time_point start = s.l.now();
  const auto got = co_await waiter.acquire(s.ask(0, wait, client));
  EXPECT_TRUE(got.refused(refusal::deadline));
  EXPECT_GE(s.l.now() - start, wait);
  EXPECT_LT(s.l.now() - start, wait + 1500ms);
}

// The second waiter waits for the first and then for the holder. With lock_timeout it took 4.5 s.
task<void> queue_for_a_row(server& s) {
  const auto clients = co_await s.open(3);
  const auto held = co_await clients->acquire(s.ask(0, enough));
  EXPECT_TRUE(held.done());
  scope first{s.l};
  first.spawn(time_out(s, *clients, 1, 2s));
  co_await await_value(s, "SELECT count(*) FROM pg_locks WHERE NOT granted", "1");
  co_await time_out(s, *clients, 2, 2500ms);
  co_await first.join();
  co_await clients->close();
}

TEST_F(server, the_wait_for_a_row_is_limited_as_a_whole) {
  use("postgres/for_update");
  play(queue_for_a_row);
}

task<void> outlast_a_timeout(server& s) {
  std::vector<std::string> errors;
  const auto holder = co_await open_reporting(s, errors);
  const auto held = co_await holder->acquire(s.ask(0, enough));
  EXPECT_TRUE(held.done());
  for (const time_point limit = s.in(enough); holder->alive() && s.l.now() < limit;) {
    co_await s.l.sleep_for(5ms);
  }
  const auto freed = co_await holder->release(s.ask(0, enough));
  EXPECT_TRUE(freed.refused(refusal::not_owner));
  EXPECT_THAT(errors, Contains(HasSubstr("idle-in-transaction timeout")));
  co_await holder->close();
}

TEST_F(server, a_timeout_in_options_is_kept_and_reported_as_the_cause) {
  locks = make(target() + "?options=-cidle_in_transaction_session_timeout%3D1s",
               "postgres/advisory_xact");
  play(outlast_a_timeout);
}

task<void> survive_an_outage(server& s) {
  std::vector<std::string> errors;
  const auto client = co_await open_reporting(s, errors);
  co_await disconnect_the_run(s);
  const auto after_idle = co_await client->acquire(s.ask(0, enough));
  EXPECT_TRUE(after_idle.done());
  EXPECT_THAT(errors, testing::IsEmpty());

  co_await s.look("ALTER DATABASE lockmark SET default_transaction_read_only = on");
  co_await disconnect_the_run(s);
  const time_point start = s.l.now();
  for (int n = 0; n < 8; ++n) {
    const auto got = co_await client->acquire(s.ask(1, enough));
    EXPECT_TRUE(got.refused(refusal::unavailable));
  }
  EXPECT_GE(s.l.now() - start, 500ms) << "logins back off";
  EXPECT_THAT(errors, Contains(HasSubstr("default_transaction_read_only")));
  co_await s.look("ALTER DATABASE lockmark RESET default_transaction_read_only");
  const auto after_outage = co_await client->acquire(s.ask(1, enough));
  EXPECT_TRUE(after_outage.done());
  co_await client->close();
}

TEST_F(server, clients_reconnect_after_an_idle_close_and_a_read_only_period) {
  use("postgres/lease_row");
  play(survive_an_outage);
}

task<void> wipe_during_an_outage(server& s) {
  co_await s.look("ALTER DATABASE lockmark SET default_transaction_read_only = on");
  const std::string from = " FROM pg_stat_database WHERE datname = 'lockmark'";
  const std::string logins = co_await s.look("SELECT sessions" + from);
  scope wiping{s.l};
  wiping.spawn(s.locks->wipe(s.l, s.in(2 * enough)));
  co_await await_value(s, "SELECT sessions > 10 + " + logins + from, "t");
  co_await s.look("ALTER DATABASE lockmark RESET default_transaction_read_only");
  co_await wiping.join();
  const std::string left =
      co_await s.look("SELECT to_regclass('lockmark_" + s.run.run + "_lease_row')");
  EXPECT_EQ(left, "");
}

TEST_F(server, wiping_outlasts_a_read_only_period) {
  use("postgres/lease_row");
  play(wipe_during_an_outage);
}

}  // namespace
}  // namespace lockmark::postgres
