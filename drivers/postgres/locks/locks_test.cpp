// The locks on PostgreSQL against a real server: the properties of single locks.
#include <gmock/gmock.h>

#include "drivers/postgres/connection/tables.hpp"
#include "drivers/postgres/testing/server_fixture.hpp"
#include "drivers/sql/testing/scenes.hpp"

namespace lockmark::postgres {
namespace {

task<void> share_with_readers(server& s) {
  const auto readers = s.make(target(), "postgres/advisory_shared");
  const auto writer = co_await s.open(2);
  instance who{.id = "r", .number = 9, .clients = 3, .session_timeout = {}};
  const auto reader = co_await readers->open(s.l, who, s.in(enough));
  for (const std::uint32_t client : {0U, 1U}) {
    const auto got = co_await reader->acquire(s.ask(0, enough, client));
    EXPECT_TRUE(got.done());
  }
  const auto kept_out = co_await writer->acquire(s.ask(0, 200ms));
  EXPECT_TRUE(kept_out.refused(refusal::deadline));
  const auto third = co_await reader->acquire(s.ask(0, enough, 2));
  EXPECT_TRUE(third.done()) << "a writer that has given up is in nobody's way";
  co_await reader->close();
  const auto got = co_await writer->acquire(s.ask(0, enough));
  EXPECT_TRUE(got.done());
  co_await writer->close();
}

// The exclusive lock and the shared one are halves of one: both names lead to the same number.
TEST_F(server, advisory_locks_have_readers) {
  play(share_with_readers);
}

task<void> meet_another_application(server& s) {
  const std::string id = std::to_string(advisory_id(s.run.run, s.run.keys.name(0)));
  const std::string taken = co_await s.look("SELECT pg_try_advisory_lock(" + id + ")");
  EXPECT_EQ(taken, "t");
  const auto a = co_await s.open(1);
  const auto kept_out = co_await a->acquire(s.ask(0, 200ms));
  EXPECT_TRUE(kept_out.refused(refusal::deadline));
  const std::string freed = co_await s.look("SELECT pg_advisory_unlock(" + id + ")");
  EXPECT_EQ(freed, "t");
  const auto got = co_await a->acquire(s.ask(0, enough));
  EXPECT_TRUE(got.done());
  co_await a->close();
}

// Whoever uses the same number excludes the lock: it belongs to the database, not to a program.
TEST_F(server, advisory_numbers_are_the_databases) {
  play(meet_another_application);
}

task<void> try_with_slow_inserts(server& s) {
  const std::string rows = table(s.run, {.suffix = "for_update", .columns = ""}).name();
  co_await s.look("ALTER TABLE " + rows + " ADD CHECK (pg_sleep(0.02)::text = '')");
  co_await sql::try_free_and_held(s);
}

// The statement takes longer than the shortest statement_timeout.
TEST_F(server, a_slow_try_gets_a_free_row) {
  use("postgres/for_update", {{"rows", "on_demand"}});
  play(try_with_slow_inserts);
}

task<void> write_slowly(server& s, duration command_timeout) {
  const std::string rows = table(s.run, {.suffix = "for_update", .columns = ""}).name();
  co_await s.look("ALTER TABLE " + rows + " ADD CHECK (sold = 0 OR pg_sleep(1.2)::text = '')");
  const auto a = co_await s.open(2);
  const auto briefly = [&](std::uint32_t key, std::uint32_t client, bool joins = false) {
    request r = s.ask(key, 1s, client);
    r.command_timeout = command_timeout;
    r.joins = joins;
    return r;
  };
  // On a starved host, even a free row can take longer than the wait.
  auto held = co_await a->acquire(briefly(1, 0));
  while (held.refused(refusal::deadline)) held = co_await a->acquire(briefly(1, 0));
  EXPECT_TRUE(held.done());
  const auto written = co_await a->rows()->write(s.ask(1, enough, 0), 1, 0);
  EXPECT_TRUE(written.done());

  auto first = co_await a->acquire(briefly(0, 1));
  while (first.refused(refusal::deadline)) first = co_await a->acquire(briefly(0, 1));
  EXPECT_TRUE(first.done());
  const auto second = co_await a->acquire(briefly(1, 1, true));
  EXPECT_TRUE(second.refused(refusal::deadline));
  co_await a->close();
}

TEST_F(server, a_wait_limits_every_key_but_not_the_write) {
  const lock_kind kind = for_update();
  driver_setup setup{.target = target(), .run_names = run, .options = {}, .stock = 0};
  for (const lock_option& o : kind.options) setup.options.emplace(o.name, o.preset);
  locks = kind.make(setup);
  // The limit is local to the acquire with the first, and stays in the session with the second.
  for (const duration command_timeout : {10s, 0s}) {
    play([command_timeout](server& s) { return write_slowly(s, command_timeout); });
  }
}

// The sweeper takes the row from a slow holder, whose release is refused then.
TEST_F(server, unique_key_is_swept) {
  use("postgres/unique_key", {{"sweep", "300ms"}});
  play([](server& s) { return sql::be_swept(s, true); });
}

// Without a sweeper a row stays until it is deleted.
TEST_F(server, unique_key_without_a_sweeper_has_no_end) {
  use("postgres/unique_key", {{"sweep", "off"}});
  play(sql::keep_unswept);
}

task<void> draw_tokens(server& s) {
  const auto a = co_await s.open(1);
  const auto b = co_await s.open(1);
  const auto first = co_await a->acquire(s.ask(0, enough));
  EXPECT_TRUE(first.done());
  const auto busy = co_await b->acquire(s.ask(0, enough));
  EXPECT_TRUE(busy.refused(refusal::busy));
  const auto more = co_await a->renew(s.ask(0, enough));
  EXPECT_TRUE(more.done());
  EXPECT_EQ(more.value().token, first.value().token) << "the same grant, longer";
  const auto freed = co_await a->release(s.ask(0, enough));
  EXPECT_TRUE(freed.done());
  const auto second = co_await b->acquire(s.ask(0, enough));
  EXPECT_TRUE(second.done());
  EXPECT_GT(second.value().token, first.value().token);
  const std::string by =
      co_await s.look("SELECT locked_by FROM lockmark_" + s.run.run + "_lease_row");
  EXPECT_EQ(by, "i1/0");
  co_await a->close();
  co_await b->close();
}

// A renewal keeps the token; attempts in vain draw numbers, which only leaves gaps.
TEST_F(server, lease_tokens_grow_with_grants) {
  use("postgres/lease_row");
  play(draw_tokens);
}

task<void> see_the_setting(server& s) {
  const auto a = co_await s.open(1);
  const auto got = co_await a->acquire(s.ask(0, enough));
  EXPECT_TRUE(got.done());
  // The row's transaction is over; what the session has set shows in its next ones.
  const std::string local = co_await s.look("SHOW synchronous_commit");
  EXPECT_EQ(local, "on") << "of another session";
  co_await a->close();
}

// What a commit waits for is set for the run's own sessions only.
TEST_F(server, synchronous_commit_is_of_the_session) {
  use("postgres/lease_row", {{"synchronous_commit", "off"}});
  play(see_the_setting);
}

}  // namespace
}  // namespace lockmark::postgres
