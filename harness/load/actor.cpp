#include "harness/load/actor.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace lockmark::run {
namespace {

using namespace std::chrono_literals;

// A client without a reachable server must not hammer the network.
constexpr duration least_pause_when_unavailable = 10ms;

// How often a careful holder asks whether its session lives.
constexpr duration look_at_session = 10ms;

counter counter_of(refusal r) {
  switch (r) {
    case refusal::busy: return counter::refused_busy;
    case refusal::conflict: return counter::refused_conflict;
    case refusal::unavailable: return counter::unavailable;
    case refusal::deadline:
    case refusal::not_owner: break;
  }
  return counter::refused_deadline;
}

// Adapters receive the wait time in whole milliseconds, and libraries round it further.
bool is_well_before_timeout(duration waited, duration wait) {
  return waited + 1ms < wait / 2;
}

}  // namespace

actor::actor(const stage& s, session& lock, std::uint32_t number, std::uint32_t within)
    : stage_(s),
      lock_(lock),
      number_(number),
      within_(within),
      notes_answers_(s.notes_answers || s.job.arrives_by_rate() || !s.job.think.always_zero()),
      random_(s.job.seed, number),
      wake_(s.where) {}

plan actor::draw_plan(stats::random_source& from) {
  plan drawn;
  drawn.key = stage_.job.keys.kind == config::key_choice::shape::unique
                  ? pace::unique_key(stage_.unique_keys++, stage_.mine)
                  : static_cast<std::uint32_t>(stage_.keys(from, number_));
  drawn.hold = stage_.job.hold.sample(from);
  drawn.wait = stage_.job.wait;
  drawn.depth = static_cast<std::uint32_t>(stage_.job.reentrancy);
  // Not drawn without need, so that all else is drawn as before.
  const double read_share = stage_.job.read_share;
  drawn.shared = read_share > 0 && from.uniform01() < read_share;
  return drawn;
}

plan actor::draw(std::optional<std::uint64_t> arrival) {
  if (!arrival) return draw_plan(random_);
  auto its = pace::random_of_arrival(stage_.job.seed, *arrival);
  return draw_plan(its);
}

void actor::begin(time_point intended, lateness why, std::optional<std::uint64_t> arrival) {
  plan_ = draw(arrival);
  reset_attempt(intended, why);
}

void actor::begin_planned(const plan& drawn, time_point intended, lateness why,
                          duration sent_late) {
  plan_ = drawn;
  sent_late_ = sent_late;
  reset_attempt(intended, why);
}

void actor::begin_uncounted() {
  reset_attempt(current_time(), lateness::timer);
  if (std::exchange(counted_, false)) gauges::add(stage_.gauges.awaited, -1);
  ask();
}

// As in retry(), a busy lock that could not be retried in time counts as a timeout.
void actor::stop_retrying() {
  const bool retries = stage_.job.retry.kind != config::retry_policy::shape::none;
  if (refusal_ == refusal::busy && retries && !hurry_) refusal_ = refusal::deadline;
}

void actor::reset_attempt(time_point intended, lateness why) {
  intended_ = intended;
  why_late_ = why;
  counted_ = stage_.window.contains(to_ns(intended));
  if (counted_) gauges::add(stage_.gauges.awaited, 1);
  in_attempt_ = true;
  in_no_call();
  started_ = false;
  ending_ = ending::open;
  failures_ = 0;
}

void actor::end() {
  if (ending_ != ending::granted) finish(current_time());
  in_attempt_ = false;
}

// A request that threw may have succeeded: it ends in doubt. The hold ends now, since nobody will
// release it before the run's names are wiped.
void actor::give_up() {
  if (!in_attempt_) return;
  const time_point now = current_time();
  stage_.log.abandon(logged_);
  if (holding_) note_release(now, false);
  if (ending_ != ending::granted) missed(doubt::connection_lost);
  if (stage_.lock_has.has(feature::optimistic)) note(check::event_kind::doubtful, now, token_);
  finish(now);
  in_attempt_ = false;
}

void actor::waits_for_pool(bool is_waiting) {
  if (in_flight_ && !holding_) note(check::event_kind::pooled, current_time(), is_waiting ? 1 : 0);
}

void actor::count_failed_time(time_point since) {
  const std::int64_t ns = stage_.window.overlap_ns(to_ns(since), to_ns(current_time()));
  stage_.recorder.errors().failed_ns += static_cast<std::uint64_t>(ns);
}

task<void> actor::pause_until(time_point when) {
  wake_.clear();
  co_await wake_.wait_until(when);
}

void actor::hurry() {
  hurry_ = true;
  wake_.set();
}

void actor::note(check::event_kind kind, time_point at, std::uint64_t token) {
  stage_.log.note(logged_, {to_ns(at), token, plan_.key, number_, kind, false, plan_.shared});
}

void actor::note_grant(duration pipe, bool guarded) {
  check::event e{to_ns(granted_), token_, plan_.key, number_, check::event_kind::granted};
  e.shared = plan_.shared;
  e.guarded = guarded;
  constexpr std::int64_t most_ns = std::numeric_limits<std::uint32_t>::max();
  e.pipe_ns = static_cast<std::uint32_t>(std::min<std::int64_t>(pipe.count(), most_ns));
  stage_.log.note(logged_, e);
}

void actor::note_release(time_point at, bool guarded) {
  const bool lasted = stage_.replayed == nullptr ? stage_.where.turn() != turn_of_grant_
                                                 : plan_.hold > duration::zero();
  stage_.log.note(logged_, {to_ns(at), token_, plan_.key, number_, check::event_kind::released,
                            lasted, plan_.shared, false, guarded});
}

void actor::note(check::event_kind kind, time_point at, check::answer how) {
  note(kind, at, static_cast<std::uint64_t>(how));
}

// For a call that does not wait for other clients: it only needs an answer.
request actor::prompt_request(time_point now) {
  return due_by({plan_.key, within_, stage_.job.lease, now + stage_.job.command_timeout, {}});
}

request actor::make_request(time_point deadline) {
  return due_by({plan_.key, within_, stage_.job.lease, deadline, stage_.job.command_timeout});
}

request actor::due_by(request r) {
  r.shared = plan_.shared;
  due_ = r.answer_by();
  driver_errors_ = stage_.recorder.driver_errors();
  return r;
}

request actor::ask() {
  count(counter::tries);
  if (started_) return make_request(sent_ + plan_.wait);
  started_ = true;
  sent_ = current_time();
  if (why_late_ == lateness::queue) {
    record(series::queue_lag, sent_ - intended_);
  } else {
    record(series::timer_lag, stage_.replayed == nullptr ? sent_ - intended_ : sent_late_);
  }
  in_flight_ = true;
  gauges::add(stage_.gauges.in_flight, 1);
  note(check::event_kind::began, sent_,
       static_cast<std::uint64_t>(to_ns(sent_) - to_ns(intended_)));
  return make_request(sent_ + plan_.wait);
}

bool actor::answered(const outcome<grant>& answer) {
  if (answer.done()) {
    granted_ = current_time();
    token_ = answer.value().token;
    lease_ends_ = answer.value().valid_until;
    got_it(granted_, answer.value().pipe);
    if (answer.value().pipe_unknown) record(series::pipe, duration::zero());
    turn_of_grant_ = stage_.where.turn();
    holding_ = true;
    gauges::add(stage_.gauges.holding, 1);
    const bool reads = stage_.guard != nullptr && !must_stop(granted_);
    note_grant(answer.value().pipe, reads);
    promise(granted_);
    if (reads) had_read_ = stage_.guard->read(plan_.key, token_);
    return true;
  }
  return missed(answer);
}

void actor::got_it(time_point at, duration pipe) {
  ending_ = ending::granted;
  reached(at);
  if (counted_) gauges::add(stage_.gauges.awaited, -1);
  gauges::add(stage_.gauges.granted, 1);
  count(counter::granted);
  record(series::response, at - intended_ - pipe);
  record(series::service, at - sent_ - pipe);
  if (pipe > duration::zero()) record(series::pipe, pipe);
}

void actor::missed(refusal r) {
  ending_ = ending::refused;
  refusal_ = r;
  ++failures_;
  const time_point now = current_time();
  // A waiting lock reports every refusal as a timeout, even if it did not wait.
  refused_early_ =
      r == refusal::deadline && !hurry_ && is_well_before_timeout(now - sent_, plan_.wait);
  if (r == refusal::unavailable) {
    failed(now);
  } else {
    reached(now);
  }
  note(check::event_kind::refused, now, static_cast<std::uint64_t>(r));
}

void actor::missed(doubt d) {
  ending_ = ending::doubt;
  doubt_ = d;
  failed(current_time());
}

// Returns whether the outcome is an error. If the driver reported no cause during the call, the
// outcome's name stands in for it.
bool actor::count_error(std::string_view call, const outcome<nothing>& answer) {
  if (!answer.in_doubt() && !answer.refused(refusal::unavailable)) return false;
  if (stage_.recorder.driver_errors() != driver_errors_) return true;
  const char* const what = answer.refused() ? " failed: server unavailable"
                           : answer.why_in_doubt() == doubt::deadline
                               ? " in doubt: no reply in time"
                               : " in doubt: connection lost";
  stage_.recorder.errors().add(std::string(call) + what, 1, false);
  return true;
}

task<bool> actor::retry() {
  in_no_call();
  if (ending_ != ending::refused || refusal_ == refusal::deadline || hurry_) co_return false;
  auto pause = stage_.job.retry.next_pause(failures_, random_);
  if (refusal_ == refusal::unavailable) {
    pause = std::max(pause.value_or(0ns), least_pause_when_unavailable);
  }
  if (!pause) co_return false;
  const time_point next = current_time() + *pause;
  if (next >= sent_ + plan_.wait) {
    if (refusal_ == refusal::busy) refusal_ = refusal::deadline;
    co_return false;
  }
  if (*pause > 0ns) {
    co_await stage_.where.sleep_until(next);
  } else {
    co_await stage_.where.yield();
  }
  co_return true;
}

task<void> actor::hold() {
  const time_point until = current_time() + plan_.hold;
  const bool renews = stage_.job.renew && stage_.lock_has.has(feature::renewable);
  const bool looks = stage_.job.holder == config::holder_kind::careful;
  time_point renew_at = current_time() + stage_.job.lease / 3;
  in_no_call();
  while (!hurry_) {
    const time_point now = current_time();
    if (now >= until) break;
    if (must_stop(now)) {
      count(counter::holds_stopped);
      break;
    }
    if (renews && now >= renew_at) {
      co_await renew(renew_at);
      renew_at = current_time() + stage_.job.lease / 3;
      continue;
    }
    time_point next = renews ? std::min(until, renew_at) : until;
    if (looks) next = std::min(next, std::min(lease_ends_, now + look_at_session));
    co_await pause_until(next);
  }
}

task<void> actor::renew(time_point due) {
  const request r = prompt_request(current_time());
  const auto answer = co_await lock_.renew(r);
  const time_point now = current_time();
  count(answer.done() ? counter::renewals : counter::renewals_lost);
  if (now > lease_ends_) count(counter::renewals_late);
  if (answer.done()) {
    lease_ends_ = answer.value().valid_until;
    promise(now);
  } else if (count_error("renewal", answer.without_value<nothing>()) && counted_) {
    ++stage_.recorder.errors().failed_renewals;
  }
  record(series::renewal, now - due);
  in_no_call();
}

// What a client can know by itself. It cannot know that it was stopped between a look and what it
// does next: here that is one turn of the loop.
bool actor::must_stop(time_point now) const {
  if (stage_.job.holder == config::holder_kind::careless) return false;
  return now >= lease_ends_ || !lock_.alive();
}

// A careful holder that is stopped, and goes on when its lease is over, has not held the key
// meanwhile: it knew beforehand when to end.
void actor::promise(time_point at) {
  if (stage_.job.holder == config::holder_kind::careless) return;
  if (lease_ends_ == time_point::max()) return;
  note(check::event_kind::promised, at, static_cast<std::uint64_t>(to_ns(lease_ends_)));
}

request actor::nested() {
  return make_request(current_time() + plan_.wait);
}

void actor::broke(std::string_view) {
  count(counter::broken_promises);
}

request actor::giving_back() {
  release_sent_ = current_time();
  const bool writes = stage_.guard != nullptr && !must_stop(release_sent_);
  if (writes) stage_.guard->write(plan_.key, token_, had_read_);
  record(series::hold, release_sent_ - granted_);
  note_release(release_sent_, writes);
  leave();
  return prompt_request(release_sent_);
}

// In a closed loop without think time, the client's next attempt begins as its release ends. The
// checker takes that event for the end of the release, which saves one in four at the highest
// rates.
bool actor::next_event_marks(time_point release_end) const {
  return !notes_answers_ && !stage_.log.is_sampling() &&
         to_ns(release_end) < stage_.window.end_ns.load(std::memory_order_relaxed);
}

void actor::gave_back(const outcome<nothing>& answer) {
  const time_point now = current_time();
  record(series::release, now - release_sent_);
  if (answer.in_doubt()) {
    count(counter::release_doubt);
    if (answer.why_in_doubt() == doubt::deadline) count_failed_time(release_sent_);
  } else if (answer.refused(refusal::unavailable) || answer.refused(refusal::deadline)) {
    count(counter::release_unavailable);
    count_failed_time(release_sent_);
  } else if (answer.refused()) {
    count(counter::release_not_owner);
  }
  if (!answer.done() || !next_event_marks(now)) {
    count_error("release", answer);
    note(check::event_kind::answered, now,
         answer.done()      ? check::answer::done
         : answer.refused() ? check::answer::refused
                            : check::answer::in_doubt);
  }
  finish(now);
}

bool actor::read(const outcome<grant>& answer) {
  if (answer.done()) {
    token_ = answer.value().token;
    granted_ = current_time();
    return true;
  }
  return missed(answer);
}

request actor::committing() {
  release_sent_ = current_time();
  record(series::hold, release_sent_ - granted_);
  return prompt_request(release_sent_);
}

bool actor::committed(const outcome<nothing>& answer) {
  const time_point now = current_time();
  if (answer.done()) {
    record(series::release, now - release_sent_);
    got_it(now);
    note(check::event_kind::committed, now, token_);
    finish(now);
    return true;
  }
  if (answer.in_doubt()) note(check::event_kind::doubtful, now, token_);
  return missed(answer, "commit");
}

void actor::leave() {
  if (in_flight_) gauges::add(stage_.gauges.in_flight, -1);
  in_flight_ = false;
  if (holding_) gauges::add(stage_.gauges.holding, -1);
  holding_ = false;
}

void actor::finish(time_point at) {
  finished_ = at;
  leave();
  gauges::add(stage_.gauges.finished, 1);
  if (counted_) gauges::add(stage_.gauges.counted, 1);
  if (ending_ == ending::granted) return;
  if (counted_) gauges::add(stage_.gauges.awaited, -1);
  if (started_) {
    const bool certain = ending_ == ending::refused;
    note(check::event_kind::ended, at, certain ? check::answer::refused : check::answer::in_doubt);
  }
  const counter how = ending_ == ending::refused
                          ? counter_of(refused_early_ ? refusal::busy : refusal_)
                      : doubt_ == doubt::deadline ? counter::doubt_deadline
                                                  : counter::doubt_lost;
  count(how);
  if (started_ && (how == counter::unavailable || how == counter::doubt_deadline)) {
    count_failed_time(sent_);
  }
}

}  // namespace lockmark::run
