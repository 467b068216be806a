// The part of an actor that records unusual waits: failed, late and uncounted ones.
#include <algorithm>

#include "harness/api/external_session.hpp"
#include "harness/engine/load/actor.hpp"

namespace lockmark::run {

void stage::count_failure(counter how, attempt_class of, duration response, bool early) const {
  count_ending(how, of);
  recorder.current().failed_response.record(response.count(), how, early);
  in_groups(of, [&](operation_totals& group) { group.failed.record(response.count(), early); });
}

void stage::note_uncounted(attempt_class of, time_point due, time_point until, bool granted) const {
  if (window.overlap_ns(to_ns(due), to_ns(until)) == 0) return;
  const auto extend = [&](stats::quantile_ns& longest) {
    longest = stats::longest_of(longest, {.value_ns = (until - due).count(), .censored = !granted});
  };
  extend(recorder.current().longest_uncounted);
  in_groups(of, [&](operation_totals& group) { extend(group.longest_uncounted); });
}

void stage::leave_in_backlog(attempt_class of, time_point due, time_point now) const {
  if (window.contains(to_ns(due))) {
    count_failure(counter::in_flight_at_end, of, std::max(now - due, duration{}), false);
  } else {
    note_uncounted(of, due, now, false);
  }
}

bool stage::expects_reply(time_point overdue_since, time_point now) const {
  if (overdue_since == time_point::min()) return false;
  const std::int64_t end_ns = window.end_ns.load(std::memory_order_relaxed);
  if (end_ns != window::never) overdue_since = std::max(overdue_since, from_ns(end_ns));
  return now < overdue_since + last_chance_to_reply;
}

void actor::begin_late() {
  begin_late(sent_);
}

// The server granted the lock at some time after `asked`, which bounds its expiry.
void actor::begin_late(time_point asked) {
  count_overrun(current_time());
  stage_.note_uncounted(plan_.class_of(), intended_, current_time(), true);
  reset_attempt(current_time(), lateness::timer);
  counted_ = false;
  late_expiry_ = asked + stage_.job.shortest_expiry();
  ask();
}

task<void> actor::hold_late(late_grant late) {
  plan_ = {late.of.key, plan_.hold, plan_.wait, 1, late.of.shared, plan_.operation};
  logged_.keys = {};
  intended_ = sent_ = std::min(late.asked, late.of.deadline - plan_.wait);
  counted_ = stage_.window.contains(to_ns(intended_));
  begin_late(late.asked);
  answered(late.granted);
  co_await hold();
  const request r = giving_back();
  gave_back(co_await lock_.release(r));
  end();
}

void actor::count_failure(counter how) {
  if (!counted_) return stage_.note_uncounted(plan_.class_of(), intended_, failed_at_, false);
  const bool early = was_refused_early();
  stage_.count_failure(how, plan_.class_of(), failed_at_ - intended_, early);
  if (!has_started()) return;
  calls_ += {.acquires = 1, .acquire_ns = (failed_at_ - sent_).count()};
  stage_.recorder.current().failed_service.record((failed_at_ - sent_).count(), how, early);
}

// The attempt got its last key at this time. Without any time to wait, every grant comes after the
// timeout, so only the length of the overrun can show that a client waited.
void actor::count_overrun(time_point at) {
  const duration overrun = at - sent_ - plan_.wait;
  if (overrun <= duration::zero() || !counted_) return;
  interval& totals = stage_.recorder.current();
  totals.overruns.record(overrun.count());
  if (plan_.wait >= least_real_wait) ++totals.late_grants;
}

}  // namespace lockmark::run
