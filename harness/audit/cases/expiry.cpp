// Leases and sessions that end: by time, by a crash, or during a pause.
#include "harness/audit/cases/cases.hpp"
#include "harness/audit/exploration.hpp"

namespace lockmark::audit::cases {

using namespace std::chrono_literals;

task<void> take_over(party holder, party rival) {
  stage& s = holder.on();
  co_await holder.take();
  const bool has_it = co_await rival.gets_lock_within(holder.lease() + s.about().tolerance);
  stage::expect(has_it, "the lock stays taken after its lease");
}

task<void> lease_expires(stage& s) {
  const party a = co_await s.join(s.short_lived());
  const party b = co_await s.join_rival();
  co_await take_over(a, b);
  const time_point taken_over = b.last_call().ended;
  const time_point valid_until = a.last_call().granted().valid_until;
  stage::expect(taken_over >= a.last_call().began + a.lease() / 2,
                "another client gets the lock long before the lease ends");
  s.expect_convention(valid_until < time_point::max(), "a grant does not report its lease");
  s.expect_convention(taken_over >= valid_until - 5ms, "a grant ends before its validity");
  stage::expect(!s.about().client.reports_validity || taken_over >= valid_until - 100ms,
                "another client gets the lock while the reported validity has not ended");
}

task<void> release_after_expiry(stage& s) {
  const party a = co_await s.join(s.short_lived());
  co_await a.take();
  co_await s.l().sleep_for(a.lease() + 100ms);
  const call_ptr late = co_await a.release();
  stage::expect(late->was_refused(refusal::not_owner),
                "release reports success after the lease has expired");
}

task<void> release_after_takeover(stage& s) {
  const party a = co_await s.join(s.short_lived());
  const party b = co_await s.join_rival();
  const party c = co_await s.join();
  co_await take_over(a, b);
  const call_ptr late = co_await a.release();
  co_await c.must_be_kept_out("release can delete another client's lock");
  stage::expect(!late->reported_success(),
                "release reports success although another client has taken the expired lock");
  s.expect_convention(late->was_refused(refusal::not_owner), "a late release is not refused");
}

task<void> validity_after_wait(stage& s) {
  const party a = co_await s.join(s.short_lived());
  const party b = co_await s.join_rival();
  co_await b.take();
  time_point released_at{};
  scope releasing{s.l()};
  releasing.spawn(give_up_later(b, a.lease() * 5 / 4, released_at));
  std::exception_ptr failure;
  try {
    co_await a.take();
  } catch (...) {
    failure = std::current_exception();
  }
  co_await releasing.join();
  if (failure) std::rethrow_exception(failure);
  const call& got = a.last_call();
  if (got.granted().valid_until > got.ended) co_return;
  const bool is_free = co_await b.is_admitted();
  if (is_free) stage::give_up("the lease had really expired when acquire returned");
  stage::fail("after a wait longer than the lease, a fresh grant counts as already expired");
}

// The waiter has the same lease as the holder, because some libraries sleep for their own lease.
task<void> holder_killed(stage& s) {
  const party a = co_await s.join(s.short_lived_victim());
  const party b = co_await s.join_rival(s.has(feature::lease) ? s.short_lived() : role{});
  const party c = co_await s.join_rival();
  const duration allowed = s.until_freed() + (s.has(feature::lease) ? b.lease() : 0s);
  co_await a.take();
  a.kill();
  const bool is_woken = co_await b.tries_for(allowed, allowed + s.about().tolerance);
  if (is_woken) co_return;
  s.note(b, "acquire is still waiting");
  const bool is_free = co_await c.is_admitted();
  stage::fail(is_free ? "a waiter does not notice that a dead holder's lock has become free"
                      : "the lock stays taken after its holder has died");
}

task<void> holder_paused(stage& s) {
  const party a = co_await s.join(s.short_lived_victim());
  const party b = co_await s.join_rival();
  const party c = co_await s.join();
  const grant stale = co_await a.take();
  a.pause();
  const bool is_taken_over = co_await b.gets_lock_within(s.until_freed());
  stage::expect(is_taken_over, "the lock stays taken while its holder is paused beyond the lease");
  a.resume();
  if (s.has(feature::fencing_token) && !s.has(feature::shared)) {
    stage::expect(b.last_call().granted().token > stale.token,
                  "a fencing token is not greater than the one before it");
  } else {
    s.note_limit(pause_limit);
  }
  co_await a.make_call(operation::release, s.about().tolerance, no_grace);
  co_await c.must_be_kept_out("release can delete another client's lock");
}

task<void> close_frees(stage& s) {
  constexpr const char* finding = "closing a session does not free its locks";
  const party a = co_await s.join({.clients = 2});
  const party b = co_await s.join_rival();
  const party neighbor = a.other_client(1);
  co_await a.take(0);
  co_await neighbor.take(1);
  stage::expect(a.process().open->alive(), "a working session reports that it is lost");
  co_await a.close();
  co_await b.must_get_lock(finding, 0);
  co_await b.give_up(0);
  co_await b.must_get_lock(finding, 1);
  co_await b.give_up(1);
}

}  // namespace lockmark::audit::cases
