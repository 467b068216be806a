// The part of an actor that records unusual waits: failed, late and uncounted ones.
#include "harness/load/actor.hpp"
#include "harness/load/least_wait.hpp"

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
