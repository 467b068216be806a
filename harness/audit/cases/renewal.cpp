// Renewal of a lease, by the caller or by a watchdog.
#include "harness/audit/cases/cases.hpp"
#include "harness/audit/exploration.hpp"

namespace lockmark::audit::cases {

using namespace std::chrono_literals;

namespace {

constexpr const char* renews_lost_lock =
    "renew reports success although the client no longer holds the lock";

// A renews three times in each of two leases. Returns false if this machine stalled for so long
// that the lease was rightly lost.
task<bool> is_kept_by_renewal(party a, party b) {
  stage& s = a.on();
  time_point valid_until = (co_await a.take()).valid_until;
  time_point certain_until = a.last_call().began + a.lease();
  for (int third = 0; third < 6; ++third) {
    co_await s.l().sleep_for(a.lease() / 3);
    const call_ptr renewed = co_await a.renew();
    if (!renewed->succeeded() && renewed->ended >= certain_until) co_return false;
    stage::expect(!renewed->was_refused(), "the holder cannot renew its lease in time");
    if (!renewed->succeeded()) stage::give_up("a renewal ended with " + renewed->text());
    s.expect_convention(renewed->granted().valid_until > valid_until, "the validity does not grow");
    if (renewed->ended >= certain_until) co_return false;
    valid_until = renewed->granted().valid_until;
    certain_until = renewed->began + a.lease();
  }
  const bool is_lost = co_await b.is_admitted();
  if (!is_lost) co_return true;
  stage::expect(b.last_call().ended >= certain_until - a.lease() / 10,
                "renew reports success but does not extend the lease");
  co_await b.give_up();
  co_return false;
}

}  // namespace

task<void> renewal_keeps_lock(stage& s) {
  const party a = co_await s.join();
  const party b = co_await s.join_rival();
  co_await a.take();
  const call_ptr renewed = co_await a.renew();
  co_await b.must_be_kept_out("renew releases the lock");
  stage::expect(renewed->succeeded(), "the holder cannot renew its lease");
  co_await a.give_up();
}

task<void> renewal_extends_lease(stage& s) {
  const party a = co_await s.join(s.short_lived());
  const party b = co_await s.join_rival();
  while (true) {
    const bool is_kept = co_await is_kept_by_renewal(a, b);
    if (is_kept) co_return;
    if (s.about().is_external || a.lease() > long_lease) stage::give_up("a renewal came too late");
    co_await a.release();
    a.set_lease(2 * a.lease());
  }
}

// Some libraries add the new lease to the rest of the old one.
task<void> renewed_lease_expires(stage& s) {
  const party a = co_await s.join(s.short_lived());
  const party b = co_await s.join_rival();
  co_await a.take();
  co_await a.renew();
  const bool has_it = co_await b.gets_lock_within(2 * a.lease() + s.about().tolerance);
  stage::expect(has_it, "after a renewal, the lock no longer expires");
}

task<void> renewal_by_stranger(stage& s) {
  const party a = co_await s.join();
  const party b = co_await s.join();
  const call_ptr while_free = co_await b.renew();
  s.expect_convention(while_free->was_refused(refusal::not_owner), "a free lock can be renewed");
  if (while_free->succeeded()) co_await b.release();  // some libraries renew by acquiring
  co_await a.take();
  const call_ptr while_held = co_await b.renew();
  stage::expect(!while_held->reported_success(), "a client can renew another client's lock");
  co_await a.give_up();
  const call_ptr after_release = co_await a.renew();
  s.expect_convention(
      while_held->was_refused(refusal::not_owner) && after_release->was_refused(refusal::not_owner),
      "a renewal without the lock is not refused as not_owner");
}

// Taking the free lock again is a valid way to renew it.
task<void> renewal_after_expiry(stage& s) {
  const party a = co_await s.join(s.short_lived());
  const party b = co_await s.join_rival();
  co_await a.take();
  co_await s.l().sleep_for(a.lease() * 3 / 2);
  const call_ptr late = co_await a.renew();
  if (!late->reported_success()) co_return;
  const bool is_free = co_await b.is_admitted();
  stage::expect(!is_free || b.last_call().ended >= late->began + a.lease() / 2, renews_lost_lock);
}

task<void> renewal_after_takeover(stage& s) {
  const party a = co_await s.join(s.short_lived());
  const party b = co_await s.join_rival();
  const party c = co_await s.join();
  co_await take_over(a, b);
  const call_ptr late = co_await a.renew();
  stage::expect(!late->reported_success(), renews_lost_lock);
  s.expect_convention(late->was_refused(refusal::not_owner), "a late renewal is not refused");
  // B's lease is long, and A's renewal must not have replaced it with a short one.
  if (s.about().is_external) co_await s.l().sleep_for(a.lease() * 5 / 4);
  co_await c.must_be_kept_out("renew changes the lease of another client's lock");
}

task<void> watchdog_keeps_lock(stage& s) {
  const party a = co_await s.join({.lease = std::max<duration>(s.about().lease, 2s)});
  const party b = co_await s.join_rival();
  // The watchdog must also start again for a key that it has stopped renewing.
  co_await a.take();
  co_await a.give_up();
  co_await a.take();
  co_await s.l().sleep_for(a.lease() * 5 / 2);
  co_await b.must_be_kept_out("the watchdog lets the lease of a held lock expire");
}

task<void> watchdog_survives_inner_release(stage& s) {
  const party a = co_await s.join({.lease = std::max<duration>(s.about().lease, 2s)});
  const party b = co_await s.join_rival();
  co_await a.take();
  co_await a.take();
  co_await a.give_up();
  co_await s.l().sleep_for(a.lease() * 5 / 2);
  co_await b.must_be_kept_out("the inner release of a nested lock stops the watchdog");
}

// After B has died, only A's watchdog could keep B's lock alive.
task<void> watchdog_after_takeover(stage& s) {
  const party a = co_await s.join(s.short_lived_victim());
  const party b = co_await s.join_rival(s.short_lived_victim());
  const party c = co_await s.join();
  co_await a.take();
  a.pause();
  const bool is_taken_over = co_await b.gets_lock_within(s.until_freed());
  if (!is_taken_over) stage::give_up("the lease of the paused holder did not expire");
  a.resume();
  co_await s.l().sleep_for(a.lease() / 2);
  b.kill();
  const bool has_it = co_await c.gets_lock_within(s.until_freed());
  stage::expect(has_it, "the watchdog renews a lock that it has lost to another client");
}

// One renewal may already be scheduled at the release.
task<void> watchdog_stops(stage& s) {
  const party a = co_await s.join(s.short_lived_victim());
  co_await a.take();
  co_await s.l().sleep_for(a.lease() / 2);
  co_await a.release();
  co_await s.l().sleep_for(a.lease() / 4);
  const auto renewals = std::make_shared<int>(0);
  a.network().stop_at({.matches = [&s, renewals](const wire_message& request) {
    *renewals += s.names_key(request) ? 1 : 0;
    return false;
  }});
  co_await s.l().sleep_for(a.lease() * 3 / 2);
  stage::expect(*renewals <= 1, "the watchdog keeps renewing after the release");
}

task<void> watchdog_survives_failure(stage& s) {
  return explore(s, {.in = phase::renew}, fault::reset);
}

}  // namespace lockmark::audit::cases
