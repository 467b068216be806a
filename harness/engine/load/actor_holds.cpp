// The part of an actor that takes, keeps and releases keys.
#include <algorithm>
#include <utility>

#include "harness/engine/load/actor.hpp"

namespace lockmark::run {
namespace {

// How often a careful holder asks whether its session lives.
constexpr duration look_at_session = std::chrono::milliseconds{10};

}  // namespace

void actor::take_key(const grant& g) {
  awaited_ = awaited::nothing;
  failures_ = 0;
  if (!is_holding()) gauges::add(stage_.gauges.holding, 1);
  gauged_ = gauged::in_flight_and_holding;
  held_key& taken = held_.emplace_back(
      held_key{plan_.key, step_, g.token, stage_.where.turn(), 0, g.valid_until});
  const bool reads = uses_guard(granted_);
  check::event e = event_of(check::event_kind::granted, granted_, g.token);
  e.guarded = reads;
  e.early = is_late() && (granted_ >= late_expiry_ || stage_.lock_has.has(feature::shared));
  e.exclude(g.pipe.count());
  stage_.log.note(logged_, e);
  promise(taken, granted_);
  if (reads) taken.had_read = stage_.guard->read(taken.key, taken.token);
}

void actor::settle(time_point at, check::answer how) {
  check::event e = event_of(check::event_kind::settled, at, static_cast<std::uint64_t>(how));
  e.exclude(pipe_.count());
  e.early = was_refused_early();
  stage_.log.note(logged_, e);
}

// Notes that the attempt has failed.
void actor::end_wait(time_point at) {
  const check::answer how =
      ending_ == ending::refused ? check::answer::refused : check::answer::in_doubt;
  failed_at_ = at;
  if (std::exchange(awaited_, awaited::nothing) == awaited::key) {
    check::event e = event_of(check::event_kind::ended, at, static_cast<std::uint64_t>(how));
    e.early = was_refused_early();
    stage_.log.note(logged_, e);
  }
  if (step_ > 0) settle(at, how);
}

task<void> actor::hold() {
  const time_point until = current_time() + plan_.hold;
  const bool renews = this->renews() && !plan_.writes;  // see update_rows()
  const bool looks = stage_.job.holder == config::holder_kind::careful;
  // The first key's lease has been running while the attempt waited for the others.
  time_point renew_at = (step_ > 0 ? sent_ : current_time()) + stage_.job.lease / 3;
  in_no_call();
  while (!hurry_) {
    const time_point now = current_time();
    if (now >= until) break;
    if (must_stop(now)) {
      count(counter::holds_stopped);
      break;
    }
    if (renews && now >= renew_at) {
      for (held_key& each : held_) co_await renew(each, renew_at);
      renew_at = current_time() + stage_.job.lease / 3;
      continue;
    }
    time_point next = renews ? std::min(until, renew_at) : until;
    if (looks) next = std::min(next, std::min(first_lease_end(), now + look_at_session));
    co_await pause_until(next);
  }
}

task<void> actor::renew(held_key& of, time_point due) {
  const request r = prompt_request(of.key, current_time());
  const auto answer = co_await lock_.renew(r);
  const time_point now = current_time();
  count(answer.done() ? counter::renewals : counter::renewals_lost);
  if (now > of.lease_ends) count(counter::renewals_late);
  if (answer.done()) {
    of.lease_ends = answer.value().valid_until;
    if (!is_writing_) promise(of, now);
  } else if (count_error("renewal", answer.without_value<nothing>()) && counted_) {
    ++stage_.recorder.errors().failed_renewals;
  }
  record(series::renewal, now - due);
  in_no_call();
}

// What a client can know by itself. It cannot know that it was stopped between a look and what it
// does next: here that is one turn of the loop.
bool actor::must_stop(time_point now) const {
  return stage_.job.holder != config::holder_kind::careless && has_lost_lock(now);
}

// A late grant may have expired on its way.
bool actor::uses_guard(time_point now) const {
  return stage_.guard != nullptr && !is_late() && !must_stop(now);
}

time_point actor::first_lease_end() const {
  if (held_.empty()) return time_point::max();
  return std::ranges::min(held_, {}, &held_key::lease_ends).lease_ends;
}

// A careful holder that is stopped, and goes on when its lease is over, has not held the key
// meanwhile: it knew beforehand when to end.
void actor::promise(const held_key& of, time_point at) {
  if (stage_.job.holder == config::holder_kind::careless) return;
  if (of.lease_ends == time_point::max()) return;
  check::event e = event_of(check::event_kind::promised, at, of);
  e.token = static_cast<std::uint64_t>(to_ns(of.lease_ends));
  stage_.log.note(logged_, e);
}

// A holder waits for nobody, so a short wait timeout must not end its call.
request actor::nested() {
  const duration allowed = std::max(plan_.wait, stage_.job.command_timeout);
  return make_request(current_time() + allowed).follow_up();
}

void actor::broke(std::string_view) {
  count(counter::broken_promises);
}

request actor::giving_back() {
  release_sent_ = current_time();
  if (is_holding()) end_holds(release_sent_, true);
  return prompt_request(held_.back().key, release_sent_);
}

// All holds end before the first release is sent, because a commit frees every key at once.
//
// A server that aborts a transaction frees its keys before the client hears of it. An attempt that
// fails has done no work under its keys, so their holds end when its last request was sent.
void actor::end_holds(time_point at, bool is_orderly) {
  const bool was_granted = ending_ == ending::granted;
  const bool lacks_a_key = awaits_key();
  if (!was_granted) end_wait(at);
  const bool writes = was_granted && is_orderly && uses_guard(at);
  if (was_granted && is_orderly) record(series::hold, at - granted_);
  for (const held_key& each : held_) {
    if (writes) stage_.guard->write(each.key, each.token, each.had_read);
    if (lacks_a_key) {
      const bool is_careful = stage_.job.holder == config::holder_kind::careful;
      check::event cut = event_of(check::event_kind::promised, at, each);
      cut.token = static_cast<std::uint64_t>(
          to_ns(is_careful ? std::min(asked_, each.lease_ends) : asked_));
      stage_.log.note(logged_, cut);
    }
    if (at > late_expiry_) {
      check::event expiry = event_of(check::event_kind::promised, at, each);
      expiry.token = static_cast<std::uint64_t>(to_ns(late_expiry_));
      expiry.early = true;
      stage_.log.note(logged_, expiry);
    }
    check::event e = event_of(check::event_kind::released, at, each);
    e.lasted = stage_.replayed == nullptr ? stage_.where.turn() != each.turn_of_grant
                                          : plan_.hold > duration::zero();
    e.guarded = writes;
    e.early = was_granted && plan_.writes && !write_;
    stage_.log.note(logged_, e);
  }
  leave();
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
  const bool was_granted = ending_ == ending::granted;
  // The server may have dropped the keys of an attempt that failed.
  const bool is_done = answer.done() || (!was_granted && answer.refused(refusal::not_owner));
  record(series::release, now - release_sent_);
  record_thread_lag(release_sent_, now);
  if (counted_) ++calls_.releases;
  if (node_totals* node = is_done ? current_node() : nullptr)
    node->latency.record((now - release_sent_).count());
  if (!is_done) count_release(answer);
  if (!is_done || !next_event_marks(now)) {
    check::event e = event_of(check::event_kind::answered, now, held_.back());
    e.token = static_cast<std::uint64_t>(is_done            ? check::answer::done
                                         : answer.refused() ? check::answer::refused
                                                            : check::answer::in_doubt);
    stage_.log.note(logged_, e);
  }
  held_.pop_back();
  if (!was_granted || !held_.empty()) return;
  if (stage_.has_own_rows) commit_ended(answer);
  finish(now);
}

// Of a release that was not done. An attempt counts once, however many of its keys it has lost.
void actor::count_release(const outcome<nothing>& answer) {
  count_error("release", answer);
  if (answer.in_doubt()) {
    count(counter::release_doubt);
    if (answer.why_in_doubt() == doubt::deadline) count_failed_time(release_sent_);
  } else if (answer.refused(refusal::unavailable) || answer.refused(refusal::deadline)) {
    count(counter::release_unavailable);
    count_failed_time(release_sent_);
  } else if (!std::exchange(lost_a_key_, true)) {
    count(counter::release_not_owner);
  }
}

}  // namespace lockmark::run
