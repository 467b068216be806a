// Waiting for a lock: wake-ups, order, timeouts and cancellation.
#include <algorithm>
#include <array>
#include <vector>

#include "harness/audit/cases/cases.hpp"

namespace lockmark::audit::cases {

using namespace std::chrono_literals;

namespace {

task<void> wait_for_lock(party who, time_point& granted_at) {
  const bool has_it = co_await who.tries_for(patience, patience);
  stage::expect(has_it, "a waiter is not woken when the lock is released");
  granted_at = who.last_call().ended;
}

task<void> wait_and_release(party who, time_point& granted_at) {
  co_await wait_for_lock(who, granted_at);
  co_await who.release();
}

task<void> release_after_timeout(party holder, call_ptr leaving, time_point& released_at) {
  const bool has_left = co_await holder.finish(leaving, holder.on().about().tolerance);
  co_await give_up_later(holder, 200ms, released_at);
  if (!has_left) stage::give_up("the first waiter did not time out");
}

task<void> stand_in_line(party who, std::uint32_t place, duration delay,
                         std::vector<std::uint32_t>& served) {
  co_await who.on().l().sleep_for(delay);
  const bool has_it = co_await who.tries_for(3 * patience, 3 * patience);
  if (!has_it) stage::give_up("a waiter was not served");
  served.push_back(place);
  co_await who.give_up();
}

}  // namespace

task<void> give_up_later(party who, duration delay, time_point& began) {
  co_await who.on().l().sleep_for(delay);
  began = who.on().l().now();
  co_await who.give_up();
}

task<void> waiter_is_woken(stage& s) {
  const party a = co_await s.join();
  const party b = co_await s.join_rival();
  for (const duration delay : {60ms, 60ms, 300ms}) {
    co_await a.take();
    time_point granted_at{};
    time_point released_at{};
    auto waiting = wait_for_lock(b, granted_at);
    auto releasing = give_up_later(a, delay, released_at);
    co_await together(s.l(), std::move(waiting), std::move(releasing));
    stage::expect(granted_at >= released_at, "two clients hold the lock at the same time");
    stage::expect(granted_at - released_at <= s.about().tolerance,
                  "a waiter is not woken when the lock is released");
    co_await b.give_up();
  }
}

// A stalled server can swap two waiters, which is less likely the further apart they arrive.
task<void> waiters_in_order(stage& s) {
  co_await s.crowd(0);
  const party holder = co_await s.join();
  const party left = co_await s.join({.clients = clients_per_session});
  const party right = co_await s.join({.clients = clients_per_session});
  constexpr std::uint32_t waiters = 2 * clients_per_session;
  for (duration apart = 60ms; apart < 2s; apart *= 3) {
    co_await holder.take();
    s.log()->clear();
    std::vector<std::uint32_t> served;
    time_point released_at{};
    scope everybody{s.l()};
    for (std::uint32_t place = 0; place < waiters; ++place) {
      const party& side = place % 2 == 0 ? left : right;
      everybody.spawn(stand_in_line(side.other_client(place / 2), place, place * apart, served));
    }
    everybody.spawn(give_up_later(holder, (waiters + 1) * apart, released_at));
    co_await everybody.join();
    if (std::ranges::is_sorted(served)) co_return;
  }
  stage::fail("a fair lock does not serve its waiters in the order of their arrival");
}

task<void> timeout_is_kept(stage& s) {
  const party a = co_await s.join();
  const party b = co_await s.join_rival();
  co_await a.take();
  for (const duration wait : {500ms, 1ms}) {
    s.note(b, "acquire starts with a timeout of " + std::to_string(wait / 1ms) + " ms");
    const call_ptr waiting = b.start(operation::acquire, wait, s.about().tolerance);
    const bool has_returned = co_await b.finish(waiting, wait + s.about().tolerance);
    if (!has_returned) s.note(b, "acquire is still waiting");
    stage::expect(has_returned, "acquire ignores its timeout and keeps waiting");
    stage::expect(!waiting->succeeded(), "two clients hold the lock at the same time");
    if (s.about().is_external) break;
    // The shorter timeout can pass before a request is sent.
    if (wait == 1ms && waiting->was_refused(refusal::unavailable)) break;
    stage::expect(waiting->was_refused(refusal::deadline), "a timeout is not reported as one");
    stage::expect(waiting->ended - waiting->began >= wait, "acquire gives up before its timeout");
  }
  co_await a.give_up();
}

task<void> timeout_leaves_nothing(stage& s) {
  const party a = co_await s.join();
  const party b = co_await s.join_rival();
  const party c = co_await s.join();
  co_await a.take();
  const call_ptr refused = co_await b.make_call(operation::acquire, 200ms, s.about().tolerance);
  stage::expect(!refused->succeeded(), "two clients hold the lock at the same time");
  if (!s.about().is_external) co_await b.make_call(operation::acquire, 1ms, s.about().tolerance);
  co_await a.give_up();
  co_await s.l().sleep_for(200ms);  // for an abandoned waiter to take the lock
  co_await c.must_get_lock("an acquire that timed out still blocks other clients");
  co_await c.give_up();
}

// B is the first waiter and times out. C and D wait behind it.
task<void> queue_survives_timeout(stage& s) {
  const party a = co_await s.join();
  const party b = co_await s.join_rival();
  const party c = co_await s.join_rival();
  const party d = co_await s.join_rival();
  co_await a.take();
  const call_ptr leaving = b.start(operation::acquire, 300ms, s.about().tolerance);
  co_await s.l().sleep_for(100ms);
  time_point released_at{};
  std::array<time_point, 2> granted_at{};
  scope everybody{s.l()};
  everybody.spawn(wait_and_release(c, granted_at[0]));
  everybody.spawn(wait_and_release(d, granted_at[1]));
  everybody.spawn(release_after_timeout(a, leaving, released_at));
  co_await everybody.join();
  const auto [first, last] = std::ranges::minmax(granted_at);
  stage::expect(first >= released_at, "a waiter is granted a held lock when another waiter leaves");
  stage::expect(last - released_at <= 2 * s.about().tolerance,
                "a waiter is not woken after another waiter has left");
}

task<void> cancel_leaves_nothing(stage& s) {
  const party a = co_await s.join();
  const party b = co_await s.join_rival();
  const party c = co_await s.join();
  co_await a.take();
  const call_ptr waiting = b.start(operation::acquire, patience, no_grace);
  const bool returned_early = co_await b.finish(waiting, 500ms);
  if (returned_early) stage::skip("acquire does not wait");
  b.cancel();
  const bool has_returned = co_await b.finish(waiting, s.about().tolerance);
  stage::expect(has_returned, "a cancelled acquire keeps waiting");
  co_await a.give_up();
  co_await s.l().sleep_for(500ms);
  co_await c.must_get_lock("a cancelled acquire still blocks other clients");
  co_await c.give_up();
}

task<void> tries_once(stage& s) {
  const party a = co_await s.join_rival();
  const party b = co_await s.join();
  co_await a.take();
  const call_ptr refused = b.start(operation::acquire, patience, no_grace);
  co_await b.finish(refused, s.about().tolerance);
  stage::expect(refused->was_refused(refusal::busy), "a polling lock does not return at once");
  co_await a.give_up();
}

}  // namespace lockmark::audit::cases
