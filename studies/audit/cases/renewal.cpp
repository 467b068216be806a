// Renewal of a lease, by the caller or by a watchdog.
#include "studies/audit/cases/cases.hpp"
#include "studies/audit/cases/steps.hpp"

namespace lockmark::audit::cases {

using namespace std::chrono_literals;

namespace {

duration leases(const subject& s, int quarters) {
  return lease_at(s, pace::expiring) * quarters / 4;
}

}  // namespace

sequence renewal_keeps_lock(const subject&) {
  return {.cast = apart(2), .steps = {take(A), renew(A), probe(B), renew(A), release(A), take(B)}};
}

sequence renewal_extends_lease(const subject& s) {
  return expiring(apart(2), {take(A), keep(A), guard(B, leases(s, 10)), release(A)});
}

// Some libraries add the new lease to the rest of the old one.
sequence renewed_lease_expires(const subject& s) {
  return expiring(apart(2), {take(A), sleep(leases(s, 1)), renew(A), take(B), release(B)});
}

sequence renewal_by_stranger(const subject&) {
  return {.cast = {{side::own, 0}, {side::own, 1}, {side::rival, 2}},
          .steps = {take(B),
                    release(B),
                    {action::renew_again, B},
                    take(A),
                    {action::renew_again, B},
                    probe(C),
                    release(A),
                    take(C)}};
}

// Taking the free lock again is a valid way to renew it, if nobody has held it meanwhile.
sequence renewal_after_expiry(const subject& s) {
  return expiring(apart(2), {take(A), sleep(leases(s, 6)), renew(A), probe(B)});
}

sequence renewal_after_takeover(const subject&) {
  return expiring(apart(3), {take(A), take(B), renew(A), guard(C), take(C)});
}

sequence renewal_after_neighbor(const subject&) {
  return expiring(neighbors(), {take(A), take(B), renew(A), guard(C)});
}

sequence renewal_after_interruption(const subject&) {
  return expiring(apart(2), {take(A), take(B), release(B), renew(A)});
}

// The watchdog must also start again for a key that it has stopped renewing.
sequence watchdog_keeps_lock(const subject& s) {
  return expiring(apart(2), {take(A), release(A), take(A), guard(B, leases(s, 14)), release(A)});
}

sequence watchdog_survives_inner_release(const subject& s) {
  return expiring(apart(2),
                  {take(A), nest(A), release(A), guard(B, leases(s, 8)), release(A), take(B)});
}

// A watchdog that counts A's holds wrongly renews B's lock under A's name, or not at all.
sequence watchdog_after_nested_hold(const subject& s) {
  return expiring(neighbors(), {take(A), nest(A), release(A), release(A), take(B),
                                guard(C, leases(s, 8)), release(B)});
}

// B's refused acquire and its release of another key must not stop A's renewals.
sequence watchdog_survives_neighbor(const subject& s) {
  return expiring(neighbors(), {take(A), probe(B), release(B), take(B, 1), release(B),
                                guard(C, leases(s, 8)), release(A)});
}

// After B has died, only A's watchdog could keep B's lock alive.
sequence watchdog_after_takeover(const subject& s) {
  sequence planned = expiring(apart(3), {take(A)});
  append_under(planned, {fault_kind::pause}, {take(B)});
  append(planned, {guard(C, leases(s, 4))});
  append_under(planned, {fault_kind::kill, B}, {take(C)});
  return planned;
}

sequence watchdog_stops(const subject& s) {
  if (s.has_unknown_keys) stage::skip("the client's requests do not show which key they are for");
  return expiring(apart(1), {take(A), sleep(leases(s, 2)), release(A), sleep(leases(s, 7))});
}

sequence watchdog_survives_failure(const subject&) {
  sequence planned{.timing = pace::roomy, .cast = apart(2), .steps = {take(A), sleep(50ms)}};
  append_under(planned, {.what = fault_kind::reset, .at = request_point{}}, {renew(A)});
  append(planned, {guard(B), release(A), take(B)});
  return planned;
}

// An application that knows that its lock is gone need not release it.
sequence watchdog_after_outage(const subject& s) {
  sequence planned = expiring(apart(2), {take(A)});
  append_under(planned, {fault_kind::outage}, {take(B), release(B)});
  append(planned, {{action::retake, A}, guard(B, leases(s, 8)), {action::leave, A}});
  return planned;
}

sequence watchdog_overlaps_release(const subject& s) {
  sequence planned = expiring(apart(2), {take(A), sleep(50ms)});
  append_under(planned, {.what = fault_kind::cache_miss, .at = request_point{}},
               {renew(A), release(A)});
  append(planned, {release(A), settle(), take(B), sleep(leases(s, 2)), release(B)});
  return planned;
}

}  // namespace lockmark::audit::cases
