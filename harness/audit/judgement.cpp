// Decides whether the state after an explored fault is a bug, or inherent in the kind of lock.
#include <algorithm>
#include <utility>

#include "harness/audit/experiment.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

constexpr const char* lease_leftover_limit =
    "after an error, the lock can stay taken until its lease expires";

bool has_short_lease(const experiment& e) {
  return e.a.lease() < long_lease;
}

// A was told that it holds the lock, and the other client got it at `granted_at`.
void judge_overlap(experiment& e, const grant& other, time_point granted_at) {
  const subject& about = e.s.about();
  const grant of_a = e.faulted->granted();
  if (of_a.valid_until <= std::max(granted_at, e.faulted->ended)) return;  // A knows
  if (e.is_watchdog() && !e.outlasts_lease()) {
    stage::expect(e.what == fault::lost_request || e.what == fault::late_reply,
                  "the watchdog loses the lock after one failed renewal");
    return e.s.note_limit("a renewal that hangs for longer than the lease loses the lock");
  }
  if (about.is_connection_bound() && e.what != fault::race) {
    return e.s.note_limit("two holders after a lost connection, which ends a session-bound lock");
  }
  if (!e.outlasts_lease()) {
    // A short lease can run out during the client's retries.
    if (has_short_lease(e) && granted_at > e.faulted->began + e.a.lease() * 9 / 10) return;
    stage::fail("two clients hold the lock at the same time");
  }
  stage::expect(!e.b_released_after_fault,
                "a waiter whose lease or session has expired is still granted the lock");
  stage::expect(
      !about.client.reports_validity || of_a.valid_until == time_point::max() || e.is_watchdog(),
      "the reported validity ignores a delay, so an expired grant looks valid");
  const bool is_fenced = about.has(feature::fencing_token) && of_a.token < other.token;
  if (!is_fenced) e.s.note_limit(pause_limit);
}

task<void> judge_hang(experiment& e) {
  e.s.note(e.a, "the call has not returned");
  if (e.b_holds && e.s.about().client.has_no_timeout) {
    co_await e.b.give_up();
    e.b_holds = false;
    const bool has_returned = co_await e.a.finish(e.faulted, 2 * e.s.about().tolerance);
    if (has_returned) co_return;
  }
  if (e.what == fault::race && e.at.in == phase::wait && !e.b_holds) {
    const bool is_free = co_await e.c.is_admitted();
    stage::fail(is_free ? "a waiter misses a release at this point and sleeps on a free lock"
                        : "the lock stays taken after its release");
  }
  // Without a timeout, the call may be waiting for a lease that is longer than the case.
  stage::expect(e.s.about().client.has_no_timeout && e.s.has(feature::lease),
                "the call never returns, although the server is reachable again");
  e.s.note_limit(lease_leftover_limit);
}

task<void> judge_exclusion(experiment& e) {
  if (e.b_holds) co_return judge_overlap(e, e.of_b, e.b_granted_at);
  if (e.is_watchdog() && e.what != fault::race) co_await e.s.l().sleep_for(e.a.lease() + 200ms);
  e.c_holds = co_await e.c.is_admitted();
  if (!e.c_holds) co_return;
  judge_overlap(e, e.c.last_call().granted(), e.c.last_call().ended);
}

// Whichever of B and C holds the lock must still hold it after A's release.
task<void> judge_other_holder(experiment& e) {
  if (!e.b_holds && !e.c_holds) co_return;
  const party& holder = e.b_holds ? e.b : e.c;
  const party& prober = e.b_holds ? e.c : e.b;
  const bool has_released = e.a.last_call().what == operation::release;
  co_await prober.must_be_kept_out(has_released ? "release can delete another client's lock"
                                                : "the call can free another client's lock");
  co_await holder.give_up();
}

// An earlier attempt by B or C may still be queued, and would get the lock first. Only the first
// attempt is traced, because the others look the same.
task<bool> is_free_within(experiment& e, duration within) {
  const subject& about = e.s.about();
  const party& prober = e.b.is_waiting() && !e.c.is_waiting() ? e.b : e.c;
  const auto is_granted_meanwhile = [&e] {
    return e.b.has_unseen_grant() || e.c.has_unseen_grant();
  };
  const time_point end = e.s.in(within);
  if (!std::exchange(e.has_probed_progress, true)) {
    // See party::gets_lock_within.
    if (about.client.has_no_timeout && about.has(feature::lease) && has_short_lease(e)) {
      co_await e.s.l().sleep_for(e.a.lease() + 500ms);
    }
    const bool is_free = co_await prober.tries_for(0s, 1s);
    if (is_free || is_granted_meanwhile()) co_return true;
  }
  e.s.log()->mute(true);
  const duration left = std::max<duration>(end - e.s.l().now(), 300ms);
  const bool is_granted = co_await prober.gets_lock_within(left);
  const bool has_it = is_granted || is_granted_meanwhile();
  e.s.log()->mute(false);
  e.s.note(prober, has_it ? "gets the lock in a later attempt" : "still cannot get the lock");
  co_return has_it;
}

// A's last call ended with an error, so A cannot know whether it holds the lock.
task<void> judge_unknown_outcome(experiment& e) {
  stage& s = e.s;
  const bool is_free = co_await is_free_within(e, 500ms);
  if (is_free) co_return;
  if (s.has(feature::lease) && !s.has(feature::session_bound)) {
    if (has_short_lease(e)) {
      const bool expires = co_await is_free_within(e, e.a.lease() + s.about().tolerance);
      if (!expires && s.has(feature::fair)) {
        co_return s.note_limit("a dead waiter keeps its place in a fair queue until it expires");
      }
      stage::expect(expires, e.what == fault::kill
                                 ? "the lock never expires if the caller dies here"
                             : e.faulted->details.cancelled
                                 ? "a cancelled acquire leaves the lock held beyond its lease"
                                 : "a failed call leaves the lock held beyond its lease");
      co_return;
    }
    co_return s.note_limit(lease_leftover_limit);
  }
  if (!s.has(feature::session_bound)) {
    co_return s.note_limit("the lock has no lease or session, so a failed call can block it");
  }
  const bool is_cleaned_up = co_await is_free_within(e, s.until_freed());
  if (is_cleaned_up) co_return;
  stage::expect(e.what != fault::kill, "the lock stays taken after its holder has died");
  if (e.a.last_call().what == operation::release) {
    co_return s.note_limit("after a failed release, the lock stays taken until it is retried");
  }
  stage::expect(!e.faulted->details.cancelled,
                "a cancelled acquire blocks the lock for as long as its session lives");
  co_await e.a.release();
  const bool is_rescued = co_await is_free_within(e, s.about().tolerance);
  stage::expect(is_rescued, "a failed acquire blocks the lock for as long as its session lives");
  s.note_limit("after a failed acquire, the caller must release, or the lock can stay taken");
}

task<void> judge_progress(experiment& e) {
  stage& s = e.s;
  const call& last = e.a.last_call();
  const bool was_released = last.what == operation::release && last.succeeded() &&
                            (last.details.confirmed || &last != e.faulted.get());
  const bool was_refused = last.what == operation::acquire && last.was_refused() &&
                           !last.details.cancelled && !last.was_refused(refusal::unavailable);
  if (e.what == fault::kill || (!was_released && !was_refused)) {
    co_return co_await judge_unknown_outcome(e);
  }
  // A client with a session may clean up in the background after it has reconnected.
  const bool may_be_late = s.has(feature::session_bound) || has_short_lease(e);
  const bool is_free =
      co_await is_free_within(e, may_be_late ? s.until_freed() : s.about().tolerance);
  if (is_free) co_return;
  if (s.has(feature::fair) && !s.has(feature::session_bound) && e.at.in != phase::acquire) {
    co_return s.note_limit("a dead waiter keeps its place in a fair queue until it expires");
  }
  stage::expect(!was_refused, "acquire reports failure but leaves the lock taken");
  stage::fail(e.is_acquiring() ? "after this acquire, one release leaves the lock taken"
                               : "release reports success but leaves the lock taken");
}

}  // namespace

task<void> judge(experiment& e) {
  if (e.what != fault::kill) {
    if (e.faulted->is_running()) co_await judge_hang(e);
    if (e.faulted->is_running()) co_return;
    const bool has_grant = e.faulted->succeeded() && e.at.in != phase::release;
    if (has_grant) co_await judge_exclusion(e);
    if (e.at.in == phase::renew && e.b_holds && e.what == fault::race && !has_short_lease(e)) {
      stage::fail("renew releases the lock for a moment");
    }
    if (has_grant || e.at.in == phase::renew) co_await e.a.release();
    // A built-in lock leaves it to the caller to settle a call in doubt.
    const call& last = e.a.last_call();
    const bool is_unsettled = last.is_in_doubt() || (last.what == operation::release &&
                                                     last.was_refused(refusal::unavailable));
    if (is_unsettled && !e.s.about().is_external) co_await e.a.settle();
  }
  co_await judge_other_holder(e);
  co_await judge_progress(e);
}

}  // namespace lockmark::audit
