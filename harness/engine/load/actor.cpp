#include "harness/engine/load/actor.hpp"

#include <algorithm>
#include <utility>

namespace lockmark::run {
namespace {

using namespace std::chrono_literals;

// A client without a reachable server must not hammer the network.
constexpr duration least_pause_when_unavailable = 10ms;

// An attempt whose key was granted at the last moment may still try for its next one.
constexpr duration time_for_a_try = 10ms;

counter counter_of(refusal r) {
  switch (r) {
    case refusal::deadlock:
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
  return wait < least_real_wait || waited + 1ms < wait / 2;
}

}  // namespace

actor::actor(const stage& s, session& lock, std::uint32_t number, std::uint32_t within)
    : stage_(s),
      lock_(lock),
      number_(number),
      within_(within),
      notes_answers_(s.notes_answers || s.job.arrives_by_rate() || !s.job.think.always_zero() ||
                     s.has_steps || s.job.ramps_clients() || s.job.writes()),
      random_(s.job.seed, number),
      wake_(s.where) {}

plan actor::draw(std::optional<std::uint64_t> arrival) {
  if (!arrival) return stage_.mix.draw(random_, number_, keys_);
  auto its = pace::random_of_arrival(stage_.job.seed, *arrival);
  return stage_.mix.draw(its, number_, keys_);
}

void actor::begin(time_point intended, lateness why, std::optional<std::uint64_t> arrival) {
  plan_ = draw(arrival);
  plan_.writes = rows_ != nullptr;
  if (stage_.has_steps) logged_.keys = plan_.keys = keys_;
  reset_attempt(intended, why);
}

void actor::begin_planned(const plan& drawn, time_point intended, lateness why,
                          duration sent_late) {
  plan_ = drawn;
  sent_late_ = sent_late;
  reset_attempt(intended, why);
}

// As in retry(), a busy lock that could not be retried in time counts as a timeout.
void actor::stop_retrying() {
  const bool retries = stage_.job.retry.kind != config::retry_policy::shape::none;
  if (retries && !hurry_) time_out();
}

void actor::time_out() {
  if (is_well_before_timeout(current_time() - sent_, plan_.wait)) return;
  timeout_ = timeout::reached;
  if (refusal_ == refusal::busy) refusal_ = refusal::deadline;
}

// Whether the lock refused the attempt, rather than let it wait until its timeout.
bool actor::was_refused_early() const {
  if (ending_ != ending::refused || refusal_ == refusal::unavailable || hurry_) return false;
  return timeout_ == timeout::too_early ||
         (timeout_ == timeout::none && refusal_ != refusal::deadline);
}

void actor::reset_attempt(time_point intended, lateness why) {
  intended_ = intended;
  why_late_ = why;
  counted_ = stage_.window.contains(to_ns(intended));
  late_expiry_ = time_point::max();
  phase_ = phase::drawn;
  in_no_call();
  lost_a_key_ = false;
  timeout_ = timeout::none;
  pipe_ = {};
  ending_ = ending::open;
  failures_ = 0;
}

void actor::end() {
  if (ending_ != ending::granted) finish(current_time());
  if (plan_.writes) count_write();
  phase_ = phase::idle;
}

// A request that threw may have succeeded: it ends in doubt. The hold ends now, since nobody will
// release it before the run's names are wiped.
void actor::give_up() {
  if (!in_attempt()) return;
  const time_point now = current_time();
  stage_.log.abandon(logged_);
  if (ending_ != ending::granted) missed(doubt::connection_lost);
  if (is_holding()) end_holds(now, false);
  for (; step_ > 0 && !held_.empty(); held_.pop_back()) {
    check::event unanswered = event_of(check::event_kind::answered, now, held_.back());
    unanswered.token = static_cast<std::uint64_t>(check::answer::in_doubt);
    stage_.log.note(logged_, unanswered);
  }
  held_.clear();
  if (stage_.lock_has.has(feature::optimistic)) note(check::event_kind::doubtful, now, version_);
  finish(now);
  phase_ = phase::idle;
}

void actor::waits_for_pool(bool is_waiting) {
  if (awaited_ == awaited::nothing) return;
  const time_point now = current_time();
  note(check::event_kind::pooled, now, is_waiting ? 1 : 0);
  const time_point since = std::exchange(in_pool_since_, now);
  if (awaits_key() || is_waiting) return;
  stage_.recorder.current().work_pool_wait_ns +=
      static_cast<std::uint64_t>(stage_.window.overlap_ns(to_ns(since), to_ns(now)));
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

check::event actor::event_of(check::event_kind kind, time_point at, std::uint64_t token) const {
  return {.at_ns = to_ns(at),
          .token = token,
          .key = plan_.key,
          .client = number_,
          .kind = kind,
          .shared = plan_.shared,
          .step = step_,
          .operation = plan_.operation};
}

check::event actor::event_of(check::event_kind kind, time_point at, const held_key& of) const {
  check::event e = event_of(kind, at, of.token);
  e.key = of.key;
  e.step = of.step;
  return e;
}

void actor::note(check::event_kind kind, time_point at, std::uint64_t token) {
  stage_.log.note(logged_, event_of(kind, at, token));
}

// For a call that does not wait for other clients: it only needs an answer.
request actor::prompt_request(std::uint32_t key, time_point now) {
  return due_by({key, within_, stage_.job.lease, now + stage_.job.command_timeout, {}}).follow_up();
}

request actor::make_request(time_point deadline) {
  return due_by({plan_.key, within_, stage_.job.lease, deadline, stage_.job.command_timeout});
}

request actor::due_by(request r) {
  r.shared = plan_.shared;
  r.command_timeout = stage_.job.command_timeout;
  r.pool_allowance = stage_.pool_allowance;
  due_ = r.due_by();
  driver_errors_ = stage_.recorder.driver_errors();
  return r;
}

request actor::ask() {
  count(counter::tries);
  if (!has_started()) {
    start();
  } else if (!awaits_key()) {
    ask_for_next_key();
  } else {
    if (step_ > 1) asked_ = current_time();
    ++retries_;
  }
  request r = make_request(step_ > 1 ? std::max(sent_ + plan_.wait, current_time() + time_for_a_try)
                                     : sent_ + plan_.wait);
  r.joins = step_ > 1;
  return r;
}

void actor::start() {
  phase_ = phase::started;
  awaited_ = awaited::key;
  gauged_ = gauged::in_flight;
  step_ = plan_.keys.empty() ? 0 : 1;
  sent_ = current_time();
  if (why_late_ == lateness::queue) {
    record(series::queue_lag, sent_ - intended_);
  } else {
    record(series::timer_lag, stage_.replayed == nullptr ? sent_ - intended_ : sent_late_);
    record_thread_lag(intended_, sent_);
  }
  gauges::add(stage_.gauges.in_flight, 1);
  note(check::event_kind::began, sent_,
       static_cast<std::uint64_t>(to_ns(sent_) - to_ns(intended_)));
}

void actor::ask_for_next_key() {
  awaited_ = awaited::key;
  plan_.key = plan_.keys[step_++];
  asked_ = current_time();
  note(check::event_kind::began, granted_);
}

bool actor::answered(const outcome<grant>& answer) {
  if (!answer.done()) return missed(answer);
  granted_ = current_time();
  record_thread_lag(sent_, granted_);
  pipe_ += answer.value().pipe;
  if (step_ == plan_.keys.size()) count_overrun(granted_ - pipe_);
  const bool is_ready = step_ == plan_.keys.size() && !plan_.works;
  if (is_ready) got_it(granted_, pipe_);
  if (is_ready && answer.value().pipe_unknown) record(series::pipe, duration::zero());
  take_key(answer.value());
  if (is_ready && step_ > 0) settle(granted_, check::answer::done);
  return true;
}

request actor::working() {
  awaited_ = awaited::connection;
  return make_request(current_time() + plan_.wait);
}

bool actor::worked(const outcome<nothing>& answer) {
  awaited_ = awaited::nothing;
  if (!answer.done()) return missed(answer, "query inside the lock");
  granted_ = current_time();
  got_it(granted_, pipe_);
  settle(granted_, check::answer::done);
  return true;
}

void actor::got_it(time_point at, duration pipe) {
  ending_ = ending::granted;
  reached(at);
  gauges::add(stage_.gauges.granted, 1);
  if (!counted_) return stage_.note_uncounted(plan_.class_of(), intended_, at - pipe, true);
  stage_.count_ending(counter::granted, plan_.class_of());
  record(series::response, at - intended_ - pipe);
  record(series::service, at - sent_ - pipe);
  calls_ += {.acquires = 1, .acquire_ns = (at - sent_ - pipe).count()};
  stage_.in_groups(plan_.class_of(), [&](operation_totals& group) {
    group.response.record((at - intended_ - pipe).count());
  });
  if (pipe > duration::zero()) record(series::pipe, pipe);
}

void actor::missed(refusal r) {
  ending_ = ending::refused;
  refusal_ = r;
  ++failures_;
  const time_point now = current_time();
  record_thread_lag(sent_, now);
  // A waiting lock reports every refusal as a timeout, even if it did not wait.
  if (r == refusal::deadline && !hurry_ && is_well_before_timeout(now - sent_, plan_.wait))
    timeout_ = timeout::too_early;
  if (r == refusal::unavailable) {
    failed(now);
  } else {
    reached(now);
  }
  if (r == refusal::deadlock && counted_) ++stage_.recorder.current().deadlock_victims;
  // A timeout in the queue for a connection does not show that the key was locked.
  if (r == refusal::deadline && in_pool_since_ >= sent_ + plan_.wait) return;
  if (awaits_key()) note(check::event_kind::refused, now, static_cast<std::uint64_t>(r));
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
  if (node_totals* node = current_node()) ++node->errors;
  if (stage_.recorder.driver_errors() != driver_errors_) return true;
  const char* const what = answer.refused() ? " failed: server unavailable"
                           : answer.why_in_doubt() == doubt::deadline
                               ? " in doubt: no reply in time"
                               : " in doubt: connection lost";
  stage_.recorder.errors().add(std::string(call) + what, 1, error_origin::outcome);
  return true;
}

task<bool> actor::retry() {
  in_no_call();
  if (ending_ != ending::refused || refusal_ == refusal::deadline || hurry_) co_return false;
  // After any other refusal, the attempt may have lost its earlier keys.
  if (refusal_ == refusal::deadlock || (is_holding() && refusal_ != refusal::busy)) co_return false;
  if (failures_ > stage_.job.max_retries.value_or(UINT64_MAX)) co_return false;
  auto pause = stage_.job.retry.next_pause(failures_, random_);
  if (refusal_ == refusal::unavailable) {
    pause = std::max(pause.value_or(0ns), least_pause_when_unavailable);
  }
  if (!pause) co_return false;
  const time_point next = current_time() + *pause;
  if (next >= sent_ + plan_.wait) {
    time_out();
    co_return false;
  }
  if (*pause > 0ns) {
    co_await stage_.where.sleep_until(next);
  } else {
    co_await stage_.where.yield();
  }
  // A late timer must not turn a timeout into a request that is too late to send.
  if (current_time() < sent_ + plan_.wait) co_return true;
  time_out();
  co_return false;
}

bool actor::read(const outcome<grant>& answer) {
  if (answer.done()) {
    version_ = answer.value().token;
    granted_ = current_time();
    record_thread_lag(sent_, granted_);
    return true;
  }
  return missed(answer);
}

request actor::committing() {
  release_sent_ = current_time();
  record(series::hold, release_sent_ - granted_);
  return plan_.writes ? row_request().follow_up() : prompt_request(plan_.key, release_sent_);
}

// The latency ends where the successful work began, as that of any other lock does. The work is the
// hold, and the commit is the release.
bool actor::committed(const outcome<nothing>& answer) {
  const time_point now = current_time();
  if (answer.done()) {
    record(series::release, now - release_sent_);
    record_thread_lag(release_sent_, now);
    if (counted_) ++calls_.releases;
    if (node_totals* node = current_node()) node->latency.record((now - release_sent_).count());
    const auto since_read = std::chrono::floor<std::chrono::microseconds>(now - granted_);
    count_overrun(granted_);
    got_it(now - since_read);
    reached(now);
    if (plan_.writes) commit_ended(answer);
    check::event e = event_of(check::event_kind::committed, now, version_);
    e.guarded = plan_.writes;
    e.lasted = write_ == write_ending::committed;
    e.exclude(duration{since_read}.count());
    stage_.log.note(logged_, e);
    awaited_ = awaited::nothing;
    finish(now);
    return true;
  }
  if (answer.in_doubt()) note(check::event_kind::doubtful, now, version_);
  return missed(answer, "commit");
}

void actor::leave() {
  if (gauged_ != gauged::nowhere) gauges::add(stage_.gauges.in_flight, -1);
  if (is_holding()) gauges::add(stage_.gauges.holding, -1);
  gauged_ = gauged::nowhere;
}

void actor::finish(time_point at) {
  finished_ = at;
  leave();
  gauges::add(stage_.gauges.finished, 1);
  if (counted_) gauges::add(stage_.gauges.counted, 1);
  if (ending_ == ending::granted) return;
  if (awaits_key()) end_wait(at);
  if (!has_started()) failed_at_ = at;
  // The end of the run stopped its retries, so it was neither refused nor out of time.
  const bool is_unfinished = hurry_ && ending_ == ending::refused && refusal_ == refusal::busy &&
                             stage_.job.retry.kind != config::retry_policy::shape::none;
  const counter how = is_unfinished ? counter::in_flight_at_end
                      : ending_ == ending::refused
                          ? counter_of(timeout_ == timeout::too_early ? refusal::busy : refusal_)
                      : doubt_ == doubt::deadline ? counter::doubt_deadline
                                                  : counter::doubt_lost;
  count_failure(how);
  if (has_started() && (how == counter::unavailable || how == counter::doubt_deadline)) {
    count_failed_time(sent_);
  }
}

}  // namespace lockmark::run
