// Sequences of calls that both SQL backends are tested with on a real server.
#pragma once

#include <csignal>

#include "drivers/sql/testing/server_fixture.hpp"

namespace lockmark::sql {

using namespace std::chrono_literals;

inline task<void> be_swept(server_fixture& s, bool release_checks_owner) {
  const auto a = co_await s.open(1);
  const auto b = co_await s.open(1);
  const auto held = co_await a->acquire(s.ask(0, enough));
  EXPECT_TRUE(held.done());
  const time_point until = held.value().valid_until;
  auto got = co_await b->acquire(s.ask(0, enough));
  while (!got.done() && s.l.now() < until + enough) {
    co_await s.l.sleep_for(5ms);
    got = co_await b->acquire(s.ask(0, enough));
  }
  EXPECT_TRUE(got.done());
  EXPECT_GE(s.l.now(), until) << "swept too early";
  const auto late = co_await a->release(s.ask(0, enough));
  EXPECT_TRUE(release_checks_owner ? late.refused(refusal::not_owner) : late.done());
  co_await a->close();
  co_await b->close();
}

inline task<void> keep_unswept(server_fixture& s) {
  const auto a = co_await s.open(1);
  const auto held = co_await a->acquire(s.ask(0, enough));
  EXPECT_EQ(held.value().valid_until, time_point::max());
  co_await a->close();
}

inline task<void> try_free_and_held(server_fixture& s) {
  const auto a = co_await s.open(1);
  const auto b = co_await s.open(1);
  const auto held = co_await a->acquire(s.ask(0, 0s));
  EXPECT_TRUE(held.done());
  const auto kept_out = co_await b->acquire(s.ask(0, 0s));
  EXPECT_TRUE(kept_out.refused(refusal::deadline));
  const request waiting = s.ask(0, 200ms);
  const auto timed_out = co_await b->acquire(waiting);
  EXPECT_TRUE(timed_out.refused(refusal::deadline));
  EXPECT_TRUE(s.l.now() >= waiting.deadline - 10ms) << "the try's time limit has outlasted it";
  co_await a->close();
  co_await b->close();
}

// `disconnect` ends the connection of the only holder on the server.
template <class Server>
task<void> lose_the_connection(Server& s, task<void> (*disconnect)(Server&)) {
  const auto holder = co_await s.open(1);
  const auto other = co_await s.open(1);
  const auto held = co_await holder->acquire(s.ask(0, enough));
  EXPECT_TRUE(held.done());
  EXPECT_TRUE(holder->alive());
  co_await disconnect(s);
  const auto got = co_await other->acquire(s.ask(0, enough));
  EXPECT_TRUE(got.done());
  EXPECT_FALSE(holder->alive());
  const auto freed = co_await holder->release(s.ask(0, enough));
  EXPECT_TRUE(freed.refused(refusal::not_owner));
  EXPECT_FALSE(holder->alive());
  const auto given = co_await other->release(s.ask(0, enough));
  EXPECT_TRUE(given.done());
  const auto again = co_await holder->acquire(s.ask(0, enough));
  EXPECT_TRUE(again.done());
  EXPECT_TRUE(holder->alive());
  EXPECT_EQ(holder->sent().reconnects, 1U);
  co_await holder->close();
  co_await other->close();
}

inline task<void> stall(loop& l, void (*signal_server)(int), duration length) {
  signal_server(SIGSTOP);
  co_await l.sleep_for(length);
  signal_server(SIGCONT);
}

inline task<void> wait_in_vain_on_a_stalling_server(server_fixture& s, void (*signal_server)(int)) {
  const auto holder = co_await s.open(1);
  const auto waiter = co_await s.open(1);
  const auto held = co_await holder->acquire(s.ask(0, enough));
  EXPECT_TRUE(held.done());
  const request r = s.ask(0, 300ms);
  EXPECT_GT(r.grace, 4s);
  scope beside{s.l};
  beside.spawn(stall(s.l, signal_server, 600ms));
  const time_point start = s.l.now();
  const auto got = co_await waiter->acquire(r);
  EXPECT_GT(s.l.now() - start, 500ms) << "all processes of the server stood still";
  co_await beside.join();
  EXPECT_TRUE(got.refused(refusal::deadline));
  EXPECT_EQ(waiter->sent().reconnects, 0U);
  co_await holder->close();
  co_await waiter->close();
}

struct race {
  time_point end;
  int holders = 0;
  int granted = 0;
  int refused = 0;
  int wrong = 0;  // overlaps, doubts, failed releases
};

inline task<void> race_on(server_fixture& s, session& in, std::uint32_t client, race& r) {
  while (s.l.now() < r.end && (r.granted <= 100 || r.refused <= 100)) {
    const auto got = co_await in.acquire(s.ask(0, 3ms, client));
    if (!got.done()) {
      const bool late = got.refused(refusal::deadline);
      r.refused += late;
      r.wrong += !late;
      continue;
    }
    ++r.granted;
    r.wrong += r.holders++ > 0;
    co_await s.l.sleep_for(1ms);
    --r.holders;
    const auto freed = co_await in.release(s.ask(0, enough, client));
    r.wrong += !freed.done();
  }
}

// `count_held` returns the number of locks that the server has granted.
template <class Server>
task<void> grants_race_deadlines(Server& s, task<std::string> (*count_held)(Server&)) {
  const auto a = co_await s.open(4);
  const auto b = co_await s.open(4);
  race r{.end = s.in(enough)};
  scope racers{s.l};
  for (std::uint32_t i = 0; i < 8; ++i) racers.spawn(race_on(s, i < 4 ? *a : *b, i % 4, r));
  co_await racers.join();
  EXPECT_GT(r.granted, 50);
  EXPECT_GT(r.refused, 50);
  EXPECT_EQ(r.wrong, 0);
  EXPECT_EQ(a->sent().reconnects + b->sent().reconnects, 0U);
  const std::string left = co_await count_held(s);
  EXPECT_EQ(left, "0");
  co_await a->close();
  co_await b->close();
}

}  // namespace lockmark::sql
