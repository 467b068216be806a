// The boundary values of an acquire's arguments: no wait, the shortest wait, a key that was never
// used, and a lease that is not a whole number of seconds.
#include "studies/audit/cases/cases.hpp"
#include "studies/audit/cases/steps.hpp"

namespace lockmark::audit::cases {

using namespace std::chrono_literals;

namespace {

// A client may have no time to connect during a try, so each first uses another key.
sequence when_connected(std::vector<cast_member> cast, std::initializer_list<step> steps) {
  sequence planned{.cast = std::move(cast)};
  for (const std::uint8_t who : {A, B, C}) append(planned, {take(who, 1), release(who)});
  append(planned, steps);
  return planned;
}

}  // namespace

// A release may take a moment to reach the server.
sequence try_gets_free_lock(const subject&) {
  return when_connected(apart(3), {try_once(A), probe(B), release(A), sleep(), try_once(A),
                                   release(A), sleep(), try_once(B), probe(A), release(B)});
}

// A watch or a subscription of the refused client acts only after the release.
sequence try_leaves_nothing(const subject&) {
  return when_connected(
      apart(3), {take(B), try_once(A), try_once(A), try_once(C), release(B), sleep(), take(C),
                 release(C), take(A), try_once(B), release(A), take(C), release(C)});
}

sequence try_beside_neighbor(const subject&) {
  return when_connected(neighbors(), {try_once(A), try_once(B), probe(C), release(A), release(B),
                                      take(C), try_once(B), release(C), take(A), release(A)});
}

sequence try_has_lease(const subject& s) {
  sequence planned =
      when_connected(apart(3), {try_once(A), guard(B), release(A), sleep(), try_once(A)});
  planned.timing = pace::expiring;
  if (!s.in_process) append_under(planned, {fault_kind::kill}, {take(C), release(C)});
  return planned;
}

// A refused try must not extend the holder's lease.
sequence tries_outlast_holder(const subject& s) {
  if (!s.has(feature::lease)) stage::skip("the lock has no lease");
  if (s.takes_over_by_waiting) stage::skip("only a waiter takes over an expired lock");
  sequence planned = when_connected(apart(3), {take(A)});
  planned.timing = pace::expiring;
  append_under(planned, {fault_kind::kill}, {try_once(B)});
  const lock_contract lock = contract_of(s, planned.timing);
  constexpr duration interval = 150ms;
  for (duration left = time_to_outlast(lock) + lock.lease + lock.tolerance; left > 0s;
       left -= interval) {
    append(planned, {sleep(interval), try_once(B)});
  }
  append(planned, {take(B)});
  return planned;
}

// A library that rounds the remaining time down to zero may then wait without a limit. On a free
// lock, it may drop a grant that arrives after the timeout.
sequence shortest_timeout(const subject& s) {
  sequence planned = when_connected(apart(3), {take(B), wait(A, 1ms), finish(A), wait(A, 1ms),
                                               finish(A), release(B), take(C), release(C)});
  if (!reason_against(s, fault_kind::latency).empty()) return planned;
  append_under(planned, {fault_kind::latency}, {wait(A, 1ms), finish(A)});
  append(planned, {release(A), take(C), release(C)});
  return planned;
}

// The rival starts when a rounded lease has just ended, so its retry interval does not matter.
sequence fractional_lease(const subject& s) {
  if (s.own_lease > 0s) stage::skip("the library has a fixed lease");
  const duration rounded =
      std::chrono::floor<std::chrono::seconds>(lease_at(s, pace::fractional)) + 5ms;
  sequence planned{.timing = pace::fractional,
                   .cast = apart(3),
                   .steps = {take(A), sleep(rounded), guard(B), take(B)}};
  if (s.can_renew()) append(planned, {renew(B), sleep(rounded), guard(C)});
  append(planned, {release(B)});
  return planned;
}

}  // namespace lockmark::audit::cases
