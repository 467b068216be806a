#include "studies/audit/model/holds.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace lockmark::audit {
namespace {

// What common clients need to reconnect, or to repeat a request that failed.
constexpr duration reconnect_time = std::chrono::seconds{2};
constexpr std::size_t holds_to_look_back = 16;
constexpr std::size_t requests_per_attempt = 8;  // at most

// How long the fault can keep a client from renewing its lease or session.
duration silence_of(const fault_record& f) {
  if (f.what == disruption::cancel || f.only_degrades()) return {};
  if (f.ended == never) return duration::max() / 4;
  const duration length = f.ended - f.began;
  if (f.what == disruption::outage) return 2 * length + reconnect_time;  // clients back off
  const bool breaks = f.what == disruption::error || f.what == disruption::reset;
  return breaks ? reconnect_time : length;
}

bool is_silenced_between(const history& h, std::uint32_t process, time_point from,
                         time_point until) {
  return std::ranges::any_of(h.faults, [&](const fault_record& f) {
    return f.hits(process) && f.began < until && f.ended > from && silence_of(f) > duration{};
  });
}

// A session is older than its holds. After a silence, it can still expire before the client has
// reconnected and renewed it.
bool leaves_session_at_risk(const lock_contract& lock, const fault_record& f, time_point at) {
  if (!lock.has_session_timeout() || !can_end_hold(lock, f)) return false;
  const time_point renewed = later_by(f.ended, reconnect_time);
  const time_point earliest_end = f.began + lock.session_timeout / 2;
  const time_point latest_end = f.began + lock.session_timeout + lock.session_grace;
  return earliest_end < renewed && at < std::min(renewed, latest_end);
}

class hold_finder {
 public:
  hold_finder(const lock_contract& lock, const history& h) : lock_(lock), history_(h) {}

  std::vector<hold> find() {
    for (const event& e : events()) {
      if (e.notice != nullptr) {
        tell(*e.notice);
      } else if (e.call->what == operation::release) {
        release(*e.call);
      } else if (e.call->what == operation::renew) {
        renew(*e.call);
      } else {
        acquire(*e.call);
      }
    }
    return std::move(holds_);
  }

 private:
  struct event {
    time_point at;
    const call_record* call;
    const loss_notice* notice;
  };

  // A client relies on a grant from its return, and stops when it begins to release.
  std::vector<event> events() const {
    std::vector<event> all;
    for (const call_record& c : history_.calls) {
      if (c.what == operation::release) {
        all.push_back({c.began, &c, nullptr});
      } else if (c.succeeded() || c.got == reply::not_owner) {
        all.push_back({c.ended, &c, nullptr});
      }
    }
    for (const loss_notice& n : history_.notices) all.push_back({n.at, nullptr, &n});
    std::ranges::stable_sort(all, {}, &event::at);
    return all;
  }

  hold* open_hold(const call_record& c) {
    const auto found = open_.find({c.client, c.key});
    return found == open_.end() ? nullptr : &holds_[found->second];
  }

  static void give_up(hold& held, time_point at) {
    held.given_up_at = std::min(held.given_up_at, at);
    held.certain_until = std::min(held.certain_until, at);
    held.believed_until = std::min(held.believed_until, at);
  }

  void tell(const loss_notice& n) {
    for (const auto& [owner, index] : open_) {
      hold& held = holds_[index];
      const bool is_meant = n.client ? owner == std::pair{*n.client, n.key} : true;
      if (held.grant->process == n.process && is_meant) give_up(held, n.at);
    }
  }

  void release(const call_record& c) {
    hold* const held = open_hold(c);
    if (held == nullptr) return;
    if (held->depth > 1 && c.succeeded()) {
      --held->depth;
      held->had_inner_release = true;
      return;
    }
    give_up(*held, c.began);
    open_.erase({c.client, c.key});
  }

  void renew(const call_record& c) {
    hold* const held = open_hold(c);
    if (held == nullptr || held->given_up_at < c.ended) return;
    if (!c.succeeded()) return give_up(*held, c.ended);
    if (held->is_certain_at(c.ended)) {
      held->renewal = &c;
      return set_ends(*held, c.began);
    }
    if (!c.is_confirmed || !lock_.has_fixed_lease()) return;
    give_up(*held, c.ended);
    begin(c, c.began);
  }

  void acquire(const call_record& c) {
    if (!c.succeeded()) return;
    if (hold* const held = open_hold(c); held != nullptr) {
      if (held->is_certain_at(c.ended)) {
        held->depth += lock_.is_reentrant ? 1 : 0;
        return;
      }
      // A library that counts nested calls by itself cannot know that the outer hold is gone.
      if (lock_.is_reentrant && requests_of(history_, c).empty()) return;
      give_up(*held, c.ended);
    }
    begin(c, std::max(earliest_grant(c), last_attempt(c)));
  }

  // A library that polls got the lock with one of its last requests.
  time_point last_attempt(const call_record& c) const {
    const auto sent = requests_of(history_, c);
    if (sent.size() <= requests_per_attempt || lock_.is_replicated) return c.began;
    if (fault_during(history_, c) != nullptr) return c.began;
    return sent[sent.size() - requests_per_attempt]->at;
  }

  // A waiter is granted the lock after the previous holder, unless its reply can have been delayed
  // since before that holder's grant.
  time_point earliest_grant(const call_record& c) const {
    const std::size_t first = holds_.size() - std::min(holds_.size(), holds_to_look_back);
    for (std::size_t n = holds_.size(); n-- > first;) {
      const hold& other = holds_[n];
      const call_record& theirs = *other.grant;
      if (theirs.key != c.key || theirs.client == c.client) continue;
      if ((theirs.is_shared && c.is_shared) || other.certain_until <= other.since()) continue;
      const bool may_be_older = other.since() > c.began &&
                                is_silenced_between(history_, c.process, c.began, other.since());
      if (!may_be_older) return std::max(c.began, std::min(other.certain_until, c.ended));
    }
    return c.began;
  }

  void begin(const call_record& c, time_point granted_after) {
    open_[{c.client, c.key}] = holds_.size();
    holds_.push_back({.grant = &c, .granted_after = granted_after});
    set_ends(holds_.back(), granted_after);
  }

  // The lease of the latest promise began at `start` or later.
  void set_ends(hold& held, time_point start) const {
    const call_record& c = held.promise();
    held.certain_until = held.believed_until = never;
    if (lock_.has_fixed_lease()) {
      const duration margin = lease_margin(lock_);
      const time_point promised = c.valid_until != never ? c.valid_until : c.ended + c.lease;
      held.certain_until = std::min(start + c.lease, promised) - margin;
      held.believed_until = promised - margin;
    }
    std::uint32_t earlier_faults = 0;
    for (const fault_record& f : history_.faults) {
      if (!f.hits(c.process)) continue;
      const bool is_over = f.ended < held.granted_after;
      if (is_over && !leaves_session_at_risk(lock_, f, held.granted_after)) continue;
      if (f.what == disruption::exit) give_up(held, f.began);
      // A holder cannot look at the clock while it is paused.
      if (f.what == disruption::pause && held.is_believed_at(f.began)) {
        held.believed_until = std::max(held.believed_until, f.ended);
      }
      const bool is_one_too_many = (lock_.has_watchdog || lock_.has_session_timeout()) &&
                                   silence_of(f) >= reconnect_time && ++earlier_faults > 1;
      if ((can_end_hold(lock_, f) || is_one_too_many) && f.began < held.certain_until) {
        held.certain_until = f.began;
        held.exposed_by = &f;
      }
    }
  }

  const lock_contract& lock_;
  const history& history_;
  std::vector<hold> holds_;
  std::map<std::pair<std::uint32_t, std::uint32_t>, std::size_t> open_;  // by client and key
};

}  // namespace

std::vector<hold> holds_in(const lock_contract& lock, const history& h) {
  return hold_finder(lock, h).find();
}

bool leaves_no_room(const lock_contract& lock, const std::vector<const call_record*>& holders,
                    bool for_shared) {
  if (holders.empty()) return false;
  if (!for_shared || !std::ranges::all_of(holders, &call_record::is_shared)) return true;
  std::set<std::uint32_t> clients;
  for (const call_record* c : holders) clients.insert(c->client);
  return lock.permits != 0 && clients.size() >= lock.permits;
}

bool is_behind_holder(const lock_contract& lock, const std::vector<hold>& holds,
                      const call_record& c, time_point until) {
  std::vector<const call_record*> holders;
  for (const hold& held : holds) {
    if (held.grant->key != c.key || held.grant->client == c.client) continue;
    if (held.is_certain_at(c.began) && held.is_certain_at(until)) holders.push_back(held.grant);
  }
  return leaves_no_room(lock, holders, c.is_shared);
}

bool can_end_hold(const lock_contract& lock, const fault_record& f) {
  if (f.what == disruption::exit) return true;
  // Servers restart the timeouts of their sessions after an election.
  if (f.what == disruption::server_loss) {
    if (!lock.keeps_data || lock.is_connection_bound()) return true;
    return (lock.has_session_timeout() && silence_of(f) >= lock.session_timeout / 2) ||
           (lock.has_watchdog && silence_of(f) >= lock.lease / 3);
  }
  // A client may close a connection that does not answer.
  if (lock.is_connection_bound()) {
    const bool is_brief = f.what == disruption::delay && silence_of(f) < reconnect_time / 2;
    return silence_of(f) > duration{} && !is_brief;
  }
  // Clients renew after a third or a half of the time.
  return (lock.has_watchdog && silence_of(f) >= lock.lease / 3) ||
         (lock.has_session_timeout() && silence_of(f) >= lock.session_timeout / 3);
}

duration lease_margin(const lock_contract& lock) {
  using std::chrono::milliseconds;
  return lock.follows_conventions ? milliseconds{5} : milliseconds{200};
}

}  // namespace lockmark::audit
