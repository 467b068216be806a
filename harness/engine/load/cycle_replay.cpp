#include "harness/engine/load/cycle_replay.hpp"

#include <algorithm>
#include <utility>

#include "harness/api/external_session.hpp"

namespace lockmark::run {

using event_type = cycle_event::type;

cycle_replay::cycle_replay(const stage& s, const std::vector<actor*>& actors, time_point start)
    : stage_(s),
      now_(start),
      clients_(actors.size()),
      reported_until_(actors.size() / s.job.clients, start) {
  for (std::size_t i = 0; i < actors.size(); ++i) clients_[i].who = actors[i];
}

void cycle_replay::arrives(time_point due, bool is_dropped, attempt_class of) {
  arrivals_.push_back({due, is_dropped, of});
}

void cycle_replay::sent(std::size_t session, const planned_cycle& cycle, time_point at,
                        time_point sendable) {
  waiting_.emplace(cycle.id, waiting_cycle{session, cycle, at, sendable});
  if (stage_.job.arrives_by_rate()) due_.emplace_hint(due_.end(), cycle.id, cycle.due);
}

void cycle_replay::add(std::size_t session, cycle_report report) {
  for (cycle_event& e : report.events) pending_.push_back({session, std::move(e)});
  reported_until_[session] = std::max(reported_until_[session], report.until);
  // With many sessions, a step for each report would sort the same events again and again.
  constexpr duration shortest_step = std::chrono::milliseconds{5};
  if (std::ranges::min(reported_until_) >= now_ + shortest_step) advance();
}

// A hold must not be extended to the time of death, because its release may just be unreported.
// Events after `until` are left out, because the other clients' events of that time may be missing.
void cycle_replay::cut(std::size_t session) {
  const time_point until = std::exchange(reported_until_[session], time_point::max());
  std::erase_if(pending_,
                [&](const pending_event& p) { return p.session == session && p.event.at > until; });
  pending_.push_back({session, {.at = until}, true});
  advance();
}

bool cycle_replay::is_idle() const {
  return waiting_.empty() && in_attempt_ == 0;
}

std::size_t cycle_replay::overdue_clients() const {
  return static_cast<std::size_t>(std::ranges::count(clients_, step::overdue, &client_state::at));
}

bool cycle_replay::expects_late_replies() const {
  return std::ranges::any_of(clients_, [this](const client_state& c) {
    return c.at == step::overdue && stage_.expects_reply(c.in_doubt_from, now_);
  });
}

time_point cycle_replay::decided_until() const {
  if (expects_late_replies()) return {};
  time_point until = due_.empty() ? now_ : std::min(now_, due_.begin()->second);
  for (const client_state& c : clients_) {
    if (c.who->is_undecided()) until = std::min(until, c.due);
  }
  return until;
}

void cycle_replay::finish() {
  count_arrivals(time_point::max());
  if (stage_.job.faults.empty()) stage_.recorder.errors().hung_clients += overdue_clients();
}

void cycle_replay::advance() {
  const time_point until = std::ranges::min(reported_until_);
  const auto time_of = [](const pending_event& p) { return p.event.at; };
  const auto later = std::ranges::stable_partition(
      pending_, [&](const pending_event& p) { return time_of(p) <= until; });
  std::ranges::stable_sort(pending_.begin(), later.begin(), {}, time_of);
  for (auto next = pending_.begin(); next != later.begin(); ++next) {
    // An event that missed its report moves forward; see cycle_report::until.
    now_ = std::max(now_, time_of(*next));
    apply(*next);
  }
  pending_.erase(pending_.begin(), later.begin());
  if (until == time_point::max()) return;
  now_ = until;
  count_arrivals(until);
  end_overdue_calls();
}

void cycle_replay::apply(const pending_event& next) {
  const cycle_event& e = next.event;
  if (next.is_cut) return abandon(next.session);
  if (e.what == event_type::skipped) return skip(e.value);
  client_state& c = clients_[(next.session * stage_.job.clients) + e.client];
  if (c.at == step::overdue && e.what == event_type::granted) resume_after_late_grant(c);
  if (c.at != step::overdue) apply(c, e);
  if (e.what != event_type::gave_up && e.what != event_type::released) return;
  c.at = step::idle;
  c.free_at = now_;
}

void cycle_replay::apply(client_state& c, const cycle_event& e) {
  const bool ends_try = e.what == event_type::granted || e.what == event_type::failed;
  if (ends_try && std::exchange(c.has_failed_try, e.what == event_type::failed)) c.who->ask();
  if (!e.error.empty()) stage_.recorder.driver_error(e.error);
  switch (e.what) {
    case event_type::start: return start(c, e);
    case event_type::granted:
      c.at = step::holding;
      c.who->answered(grant{.token = e.value});
      return;
    case event_type::failed: c.who->answered(e.ending.without_value<grant>()); return;
    case event_type::gave_up: c.who->stop_retrying(); return leave(c, step::idle);
    case event_type::releasing:
      c.at = step::releasing;
      c.in_doubt_from = external_reply_limit(c.who->giving_back());
      return;
    case event_type::released: c.who->gave_back(e.ending); return leave(c, step::idle);
    case event_type::skipped: return;
  }
}

// A delay inside the client's process is part of the response time, but it is no timer lag: an
// application would have to wake its thread too. Only a cycle that was sent late is our fault.
void cycle_replay::start(client_state& c, const cycle_event& e) {
  const waiting_cycle found = waiting_.extract(e.value).mapped();
  due_.erase(e.value);
  const planned_cycle& cycle = found.cycle;
  const bool is_open = stage_.job.arrives_by_rate();
  const time_point after_thinking = c.free_at ? *c.free_at + cycle.think : now_;
  const time_point intended = std::min(now_, is_open ? cycle.due : after_thinking);
  const bool was_queued = is_open && c.free_at > intended && c.free_at > found.sent;
  const duration sent_late = found.sent - (is_open ? std::max(intended, found.sendable) : intended);
  c.who->begin_planned({cycle.key, cycle.hold, cycle.wait, 1, cycle.shared, cycle.operation},
                       intended, was_queued ? lateness::queue : lateness::timer,
                       std::max(sent_late, duration{}));
  c.due = intended;
  c.in_doubt_from = external_reply_limit(c.who->ask());
  c.at = step::acquiring;
  c.has_failed_try = false;
  ++in_attempt_;
  ++taken_;
}

// The attempt stays in doubt, but its client now holds the lock, which the checkers must see.
void cycle_replay::resume_after_late_grant(client_state& c) {
  c.who->count_failed_time(c.lost_until);
  c.who->begin_late();
  c.at = step::acquiring;
  c.has_failed_try = false;
  ++in_attempt_;
}

void cycle_replay::skip(std::uint64_t id) {
  const planned_cycle cycle = waiting_.extract(id).mapped().cycle;
  due_.erase(id);
  ++taken_;
  if (!stage_.job.arrives_by_rate()) return;
  if (skipped_as_ == counter::in_flight_at_end) {
    stage_.leave_in_backlog({cycle.operation, cycle.shared}, cycle.due, now_);
  } else if (stage_.window.contains(to_ns(cycle.due))) {
    stage_.count_ending(skipped_as_, {cycle.operation, cycle.shared});
  }
}

void cycle_replay::leave(client_state& c, step next) {
  c.who->end();
  c.at = next;
  --in_attempt_;
}

// The client may have run cycles that it never reported, so their keys need cleaning up, and the
// arrivals that are already due are in doubt.
void cycle_replay::abandon(std::size_t session) {
  for (std::size_t i = 0; i < stage_.job.clients; ++i) {
    client_state& c = clients_[(session * stage_.job.clients) + i];
    if (c.at != step::idle && c.at != step::overdue) {
      c.who->give_up();
      --in_attempt_;
    }
    c.at = step::idle;
  }
  std::erase_if(waiting_, [&](const auto& entry) {
    if (entry.second.session != session) return false;
    const planned_cycle& cycle = entry.second.cycle;
    due_.erase(cycle.id);
    stage_.log.may_have_used(cycle.key);
    const bool is_due = stage_.job.arrives_by_rate() && cycle.due <= stage_.where.now();
    if (is_due && stage_.window.contains(to_ns(cycle.due))) {
      const duration known_wait = std::max(now_ - cycle.due, duration{});
      stage_.count_failure(counter::doubt_lost, {cycle.operation, cycle.shared}, known_wait, false);
    }
    return true;
  });
}

// The client's time is lost until the call returns. Only a late grant is replayed.
void cycle_replay::end_overdue_calls() {
  for (client_state& c : clients_) {
    if (c.at == step::overdue) c.who->count_failed_time(std::exchange(c.lost_until, now_));
    const bool is_in_call = c.at == step::acquiring || c.at == step::releasing;
    if (!is_in_call || now_ < c.in_doubt_from) continue;
    stage_.recorder.driver_error(no_external_reply, error_origin::no_reply);
    if (c.at == step::acquiring) {
      c.who->answered(doubt::deadline);
    } else {
      c.who->gave_back(doubt::deadline);
    }
    c.lost_until = now_;
    leave(c, step::overdue);
  }
}

void cycle_replay::count_arrivals(time_point until) {
  for (; !arrivals_.empty() && arrivals_.front().due <= until; arrivals_.pop_front()) {
    const arrival& next = arrivals_.front();
    arrived_ += next.is_dropped ? 0 : 1;
    if (!stage_.window.contains(to_ns(next.due))) continue;
    stage_.recorder.count_scheduled();
    if (next.is_dropped) stage_.count_ending(counter::dropped, next.of);
  }
}

}  // namespace lockmark::run
