// Leases and sessions that end: by time, by a crash, during a pause or on a slow network.
#include "studies/audit/cases/cases.hpp"
#include "studies/audit/cases/steps.hpp"

namespace lockmark::audit::cases {

using namespace std::chrono_literals;

namespace {

// Long enough for a waiter that sleeps for a lease of its own.
duration wait_for_takeover(const subject& s) {
  const lock_contract lock = contract_of(s, pace::expiring);
  return time_to_expire(lock) + lock.lease + 2 * lock.tolerance;
}

// The one case that waits for a long fixed lease, because the lock may never expire at all.
sequence killed_with_long_lease(const subject& s) {
  const duration expiry = time_to_expire(contract_of(s, pace::lasting));
  if (expiry > longest_awaited_expiry) stage::skip(reason_against_takeover(s));
  sequence planned{.cast = apart(2), .steps = {take(A)}};
  const step third = sleep(expiry / 3);
  const step tries = s.has(feature::server_wait) ? wait(B, wait_for_takeover(s)) : probe(B);
  if (s.has_fixed_lease()) {
    // The holder dies late, so that a lease that is shorter than declared shows too.
    const step shorter = sleep(third.span - a_moment);
    append(planned, {shorter, shorter, shorter, probe(B)});
    append_under(planned, {fault_kind::kill}, {tries, sleep(3 * a_moment), take(B), release(B)});
  } else {
    append_under(planned, {fault_kind::kill}, {tries, third, third, third, take(B), release(B)});
  }
  return planned;
}

// A's call is too late and fails. Whatever A does then must spare B's hold.
sequence late_call_fails(const subject& s, step late) {
  sequence planned{.timing = pace::expiring, .cast = apart(3)};
  for (const fault_kind what :
       {fault_kind::reset, fault_kind::early_close, fault_kind::error_reply}) {
    if (what == fault_kind::error_reply && (s.is_opaque || s.has_unknown_keys)) continue;
    append(planned, {take(A), take(B)});
    append_under(planned, {.what = what, .at = request_point{}}, {late});
    append(planned, {finish(A), release(A), guard(C), release(B)});
  }
  return planned;
}

}  // namespace

sequence late_release_fails(const subject& s) {
  return late_call_fails(s, release(A));
}

sequence late_renewal_fails(const subject& s) {
  return late_call_fails(s, renew(A));
}

sequence lease_expires(const subject&) {
  return expiring(apart(2), {take(A), take(B), release(B)});
}

sequence release_after_expiry(const subject& s) {
  return {.timing = pace::expiring,
          .cast = apart(1),
          .steps = {take(A), sleep(s.lease + 100ms), release(A)},
          .fills_semaphore = false};
}

sequence release_after_takeover(const subject&) {
  return expiring(apart(3), {take(A), take(B), release(A), guard(C), release(B)});
}

sequence release_after_neighbor(const subject&) {
  return expiring(neighbors(), {take(A), take(B), release(A), guard(C), release(B)});
}

// A waits until B's lease has ended, or for longer if B can renew it.
sequence validity_after_wait(const subject& s) {
  if (!s.can_renew()) {
    return expiring(apart(3), {take(B), wait(A), finish(A), probe(C), release(A)});
  }
  return expiring(apart(3), {take(B), keep(B), wait(A), sleep(s.lease * 9 / 8), release(B),
                             finish(A), probe(C), release(A)});
}

sequence holder_killed(const subject& s) {
  if (s.expires_late()) return killed_with_long_lease(s);
  sequence planned = expiring(apart(2), {take(A)});
  append_under(planned, {fault_kind::kill}, {wait(B, wait_for_takeover(s)), finish(B), release(B)});
  return planned;
}

sequence holder_killed_during_wait(const subject& s) {
  sequence planned = expiring(apart(3), {take(A), wait(B, wait_for_takeover(s) + s.tolerance),
                                         visit(C, a_moment), sleep()});
  append_under(planned, {fault_kind::kill}, {finish(B), release(B), finish(C), finish(B)});
  return planned;
}

sequence holder_paused(const subject&) {
  sequence planned = expiring(apart(3), {take(A)});
  append_under(planned, {fault_kind::pause}, {take(B)});
  append(planned, {release(A), guard(C, a_moment), release(B)});
  return planned;
}

sequence session_expires(const subject& s) {
  sequence planned{
      .timing = pace::expiring, .cast = apart(3), .steps = {take(A)}, .must_replace_session = true};
  append_under(planned, {fault_kind::outage}, {take(B)});
  append_aftermath(s, planned);
  return planned;
}

sequence slow_network(const subject& s) {
  const lock_contract lock = contract_of(s, pace::expiring);
  sequence planned{.timing = pace::expiring, .cast = apart(2)};
  append_under(planned, {fault_kind::latency},
               {take(A), keep(A), guard(B, 5 * std::max(lock.lease, lock.session_timeout)),
                release(A), take(B), release(B)});
  return planned;
}

}  // namespace lockmark::audit::cases
