// Waiting for a lock: wake-ups, order, timeouts and cancellation.
#include "studies/audit/cases/cases.hpp"
#include "studies/audit/cases/steps.hpp"

namespace lockmark::audit::cases {

using namespace std::chrono_literals;

namespace {

// The winner holds the lock for a while, and the loser must go on waiting. In the first round, a
// waiter may still be setting up its notifications when the lock is released.
sequence compete(std::vector<cast_member> cast) {
  sequence planned{.cast = std::move(cast)};
  for (int round = 0; round < 2; ++round) {
    append(planned, {take(C), visit(A, 3 * a_moment), visit(B, 3 * a_moment), sleep(2 * a_moment),
                     release(C), finish(A), finish(B), finish(A)});
  }
  return planned;
}

}  // namespace

sequence waiter_is_woken(const subject&) {
  sequence planned{.cast = apart(2)};
  for (const duration delay : {60ms, 60ms, 300ms}) {
    append(planned, {take(A), wait(B), sleep(delay), release(A), finish(B), release(B)});
  }
  return planned;
}

sequence waiters_in_order(const subject& s) {
  constexpr std::uint8_t waiters = 2 * clients_per_session;
  const duration gap = contract_of(s, pace::lasting).arrival_gap * 5 / 4;
  sequence planned{.cast = {{side::own, 0}}, .steps = {take(A)}};
  const std::uint8_t first = add_clients(planned, side::own, waiters);
  // The waiters alternate between the two processes.
  const auto waiter = [first](int place) {
    return static_cast<std::uint8_t>(first + place % 2 * clients_per_session + place / 2);
  };
  for (int n = 0; n < waiters; ++n) append(planned, {visit(waiter(n), gap / 4), sleep(gap)});
  append(planned, {release(A)});
  for (int n = 0; n < waiters; ++n) append(planned, {finish(waiter(n))});
  return planned;
}

// Libraries may round a timeout to whole seconds, so theirs is longer.
sequence timeout_is_kept(const subject& s) {
  return {.cast = apart(2),
          .steps = {take(A), wait(B, s.is_external ? 3s : 500ms), finish(B),
                    wait(B, s.is_external ? 500ms : 1ms), finish(B), release(A)}};
}

sequence timeout_leaves_nothing(const subject& s) {
  sequence planned{.cast = {{side::own, 0}, {side::rival, 1}, {side::own, 2}},
                   .steps = {take(A), wait(B, 200ms), finish(B)}};
  if (!s.is_external) append(planned, {wait(B, 1ms), finish(B)});
  append(planned, {release(A), sleep(200ms), take(C), release(C), take(B), probe(C), release(B)});
  return planned;
}

// B is the first waiter and times out. C and D wait behind it.
sequence queue_survives_timeout(const subject&) {
  return {.cast = apart(4),
          .steps = {take(A), wait(B, 300ms), sleep(100ms), visit(C, 50ms), visit(D, 50ms),
                    finish(B), sleep(200ms), release(A), finish(C), finish(D), finish(C)}};
}

sequence cancel_leaves_nothing(const subject&) {
  return {.cast = {{side::own, 0}, {side::rival, 1}, {side::own, 2}},
          .steps = {take(A),
                    wait(B),
                    sleep(500ms),
                    {action::cancel, B},
                    finish(B),
                    release(A),
                    sleep(500ms),
                    release(B),
                    take(C),
                    release(C),
                    take(B),
                    probe(C),
                    release(B)}};
}

sequence waiters_compete(const subject&) {
  return compete({{side::rival, 0}, {side::rival, 1}, {side::own, 2}});
}

sequence neighbors_compete(const subject&) {
  return compete({{side::rival, 0}, {side::rival, 0}, {side::own, 1}});
}

sequence waiter_outlasts_leases(const subject& s) {
  const duration span = 2 * time_to_outlast(contract_of(s, pace::expiring));
  return expiring(apart(3), {take(A), keep(A), wait(B, span + 3 * s.tolerance), sleep(span),
                             release(A), finish(B), probe(C), release(B)});
}

}  // namespace lockmark::audit::cases
