// The part of an actor that records unusual waits: failed, late and uncounted ones.
#include "harness/load/actor.hpp"
#include "harness/load/least_wait.hpp"

namespace lockmark::run {

void stage::count_failure(counter how, std::uint8_t operation, duration response,
                          bool early) const {
  count_ending(how, operation);
  interval& totals = recorder.current();
  totals.failed_response.record(response.count(), how, early);
  if (mix.is_mixed()) totals.of_operation(operation).failed.record(response.count(), early);
}

void stage::note_uncounted(std::uint8_t operation, time_point due, time_point until,
                           bool granted) const {
  if (window.overlap_ns(to_ns(due), to_ns(until)) == 0) return;
  const auto extend = [&](stats::quantile_ns& longest) {
    longest = stats::longest_of(longest, {.value_ns = (until - due).count(), .censored = !granted});
  };
  extend(recorder.current().longest_uncounted);
  if (mix.is_mixed()) extend(recorder.current().of_operation(operation).longest_uncounted);
}

void stage::leave_in_backlog(std::uint8_t operation, time_point due, time_point now) const {
  if (window.contains(to_ns(due))) {
    count_failure(counter::in_flight_at_end, operation, std::max(now - due, duration{}), false);
  } else {
    note_uncounted(operation, due, now, false);
  }
}

void actor::count_failure(counter how) {
  if (!counted_) return stage_.note_uncounted(plan_.operation, intended_, failed_at_, false);
  const bool early = was_refused_early();
  stage_.count_failure(how, plan_.operation, failed_at_ - intended_, early);
  if (!started_) return;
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
