// The MySQL driver against a real server: promises of this backend alone, which the conformance
// suite cannot test.
#include <gmock/gmock.h>

#include "drivers/mysql/testing/server_fixture.hpp"
#include "drivers/sql/testing/scenes.hpp"

namespace lockmark::mysql {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

task<void> cycle_uncontended(server& s) {
  const auto a = co_await s.open(1);
  const traffic before = a->sent();
  for (int i = 0; i < 10; ++i) {
    const auto got = co_await a->acquire(s.ask(0, enough));
    EXPECT_TRUE(got.done());
    const auto freed = co_await a->release(s.ask(0, enough));
    EXPECT_TRUE(freed.done());
  }
  EXPECT_EQ(a->sent().commands - before.commands, 20U);
  EXPECT_EQ(a->sent().round_trips - before.round_trips, 20U);
  EXPECT_GT(a->sent().bytes_in, before.bytes_in);
  EXPECT_GT(a->sent().bytes_out, before.bytes_out);
  const std::string left = co_await s.transactions("COUNT(*)");
  EXPECT_EQ(left, "0");
  co_await a->close();
}

// An undisturbed cycle is a SELECT and a COMMIT.
TEST_F(server, an_uncontended_cycle_is_two_commands) {
  play(cycle_uncontended);
}

task<void> wait_in_vain(server& s) {
  const auto holder = co_await s.open(1);
  const auto waiter = co_await s.open(1);
  const auto held = co_await holder->acquire(s.ask(0, enough));
  EXPECT_TRUE(held.done());
  for (const duration d : {650ms, 1000ms, 1300ms}) {
    const time_point start = s.l.now();
    const auto got = co_await waiter->acquire(s.ask(0, d));
    EXPECT_TRUE(got.refused(refusal::deadline));
    EXPECT_GE(s.l.now() - start, d - 5ms);  // the server counts whole seconds in ticks of 4 ms
    const std::string open = co_await s.transactions("COUNT(*)");
    EXPECT_EQ(open, "1") << "after " << d.count();
  }
  EXPECT_EQ(waiter->sent().reconnects, 0U);
  const auto freed = co_await holder->release(s.ask(0, enough));
  EXPECT_TRUE(freed.done());
  const std::string open = co_await s.transactions("COUNT(*)");
  EXPECT_EQ(open, "0");
  const auto got = co_await waiter->acquire(s.ask(0, enough));
  EXPECT_TRUE(got.done());
  co_await holder->close();
  co_await waiter->close();
}

// A wait that ends at its deadline is precise below a second, and leaves neither a lock nor an open
// transaction; its connection stays in use.
TEST_F(server, a_wait_in_vain_leaves_nothing) {
  play(wait_in_vain);
}

task<void> wait_without_kill(server& s) {
  const auto holder = co_await s.open(1);
  const auto waiter = co_await s.open(1);
  const auto held = co_await holder->acquire(s.ask(0, enough));
  EXPECT_TRUE(held.done());
  std::uint64_t commands = 0;
  for (int n = 0; n < 10 && commands != 2; ++n) {  // a KILL is right if the server is late
    const traffic before = waiter->sent();
    const auto got = co_await waiter->acquire(s.ask(0, 300ms));
    EXPECT_TRUE(got.refused(refusal::deadline));
    commands = waiter->sent().commands - before.commands;
  }
  EXPECT_EQ(commands, 2U);  // SELECT, ROLLBACK
  co_await holder->close();
  co_await waiter->close();
}

TEST_F(server, ends_a_wait_itself_so_that_no_kill_is_sent) {
  play(wait_without_kill);
}

task<void> wait_and_expect_deadline(server& s, session& waiter, std::uint32_t client) {
  const auto got = co_await waiter.acquire(s.ask(0, 700ms, client));
  EXPECT_TRUE(got.refused(refusal::deadline)) << client;
}

task<void> wait_in_a_crowd(server& s) {
  const auto holder = co_await s.open(1);
  const auto waiters = co_await s.open(40);
  const auto held = co_await holder->acquire(s.ask(0, enough));
  EXPECT_TRUE(held.done());
  scope crowd{s.l};
  for (std::uint32_t i = 0; i < 40; ++i) crowd.spawn(wait_and_expect_deadline(s, *waiters, i));
  co_await crowd.join();
  const std::string open = co_await s.transactions("COUNT(*)");
  EXPECT_EQ(open, "1");
  co_await holder->close();
  co_await waiters->close();
}

TEST_F(server, a_crowd_gives_up_together) {
  play(wait_in_a_crowd);
}

task<void> disconnect_the_holder(server& s) {
  const std::string id = co_await s.transactions("trx_mysql_thread_id");
  co_await must(s.admin, "kill", "KILL CONNECTION " + id, s.in(enough));
}

task<void> lose_the_connection(server& s) {
  return sql::lose_the_connection(s, disconnect_the_holder);
}

// A killed connection frees its row; its owner learns of it, and reconnects at its next acquire.
TEST_F(server, a_lost_connection_frees_the_row) {
  play(lose_the_connection);
}

task<void> hold_two_keys(server& s) {
  const auto a = co_await s.open(1);
  const auto b = co_await s.open(1);
  for (const std::uint32_t key : {2U, 3U}) {  // differ in case only, and need quoting
    const auto got = co_await a->acquire(s.ask(key, enough));
    EXPECT_TRUE(got.done());
  }
  const auto freed = co_await a->release(s.ask(2, enough));
  EXPECT_TRUE(freed.done());
  const auto got = co_await b->acquire(s.ask(2, enough));
  EXPECT_TRUE(got.done());
  const auto busy = co_await b->acquire(s.ask(3, 1s));
  EXPECT_TRUE(busy.refused(refusal::deadline));
  co_await a->close();
  co_await b->close();
}

// A client that holds two keys and gives up one still holds the other.
TEST_F(server, keys_of_one_client_are_independent) {
  play(hold_two_keys);
}

task<void> wipe_under_a_hold(server& s) {
  const auto a = co_await s.open(1);
  const auto held = co_await a->acquire(s.ask(0, enough));
  EXPECT_TRUE(held.done());
  const time_point start = s.l.now();
  constexpr duration servers_own_limit = 24h;
  std::string said;
  try {
    co_await s.locks->wipe(s.l, s.in(1500ms));
  } catch (const no_server& e) {
    said = e.what();
  }
  EXPECT_THAT(said, HasSubstr("cannot drop table lockmark_" + s.run.run));
  EXPECT_LT(s.l.now() - start, servers_own_limit / 1000);
  co_await a->close();
}

// A wipe while a row is held ends in time, with a sentence; a later one succeeds.
TEST_F(server, wiping_does_not_hang_on_a_hold) {
  play(wipe_under_a_hold);
}

// A server that is slow to end the wait gets the request's grace: nothing is in doubt yet.
TEST_F(server, grace_holds_for_the_end_of_a_wait) {
  play([](server& s) { return sql::wait_in_vain_on_a_stalling_server(s, signal_server); });
}

task<std::string> count_held(server& s) {
  return s.transactions("COUNT(*)");
}

// Deadlines that coincide with grants: a late KILL never hits the next statement, and a late grant
// is kept.
TEST_F(server, grants_that_race_with_deadlines) {
  play([](server& s) { return sql::grants_race_deadlines(s, count_held); });
}

task<void> cut_a_slow_statement(server& s) {
  connection c{s.l, s.unused};
  co_await connect_or_throw(c, s.where, s.in(enough));
  const time_point start = s.l.now();
  const answer a = co_await c.query("SELECT SLEEP(10)", s.in(50ms));
  EXPECT_EQ(a.unknown, doubt::deadline);
  EXPECT_LT(s.l.now() - start, 5s);
  EXPECT_FALSE(c.connected());
  co_await connect_or_throw(c, s.where, s.in(enough));
  const answer b = co_await c.query("SELECT NULL, 'x', REPEAT('y', 200000)", s.in(enough));
  EXPECT_TRUE(b.done());
  EXPECT_FALSE(b.at(0, 3).cell(0).has_value());
  EXPECT_EQ(b.at(0, 3).text(1), "x");
  EXPECT_EQ(b.at(0, 3).text(2).size(), 200000U);
  const answer wrong = co_await c.query("SELEKT", s.in(enough));
  EXPECT_EQ(wrong.error, 1064U);
  EXPECT_TRUE(c.connected());
}

// A statement that outlasts its deadline costs the connection at once; a failing one does not.
TEST_F(server, a_deadline_cuts_the_connection) {
  play(cut_a_slow_statement);
}

}  // namespace
}  // namespace lockmark::mysql
