#include "studies/audit/model/claims.hpp"

#include <algorithm>
#include <utility>

#include "studies/audit/model/holds.hpp"

namespace lockmark::audit {
namespace {

constexpr const char* until_expiry =
    "after an error, the lock can stay taken until its lease expires";
constexpr const char* until_retry =
    "after a failed release, the lock stays taken until it is retried";
constexpr const char* for_ever = "the lock has no lease or session, so a failed call can block it";
constexpr const char* dead_waiter =
    "a dead waiter keeps its place in a fair queue until it expires";
constexpr const char* failed_waiter =
    "a waiter that cannot reach the server keeps its place in a fair queue until it expires";
constexpr const char* between_steps =
    "a client that stalls between the steps of an operation blocks the lock until it resumes or "
    "dies";

bool stops_all_traffic(disruption what) {
  return what == disruption::partition || what == disruption::outage || what == disruption::pause ||
         what == disruption::exit;
}

time_point end_of_clean_up(const history& h, const call_record& c) {
  if (!c.was_kept_out() || h.faults.empty()) return c.ended;
  const time_point end = c.ended + std::chrono::milliseconds{200};
  const auto later = std::ranges::upper_bound(h.calls, c.ended, {}, &call_record::began);
  return later == h.calls.end() ? end : std::min(end, later->began);
}

class claim_finder {
 public:
  claim_finder(const lock_contract& lock, const history& h) : lock_(lock), history_(h) {}

  std::vector<claim> find() {
    for (const call_record& c : history_.calls) {
      owner& mine = owners_[{c.client, c.key}];
      const fault_record* const fault = fault_during(history_, c);
      if (fault != nullptr && fault->what != disruption::cancel && !is_within_outage(history_, c)) {
        add_call(c);
      }
      if (c.what == operation::release) {
        release(mine, c, fault);
      } else if (c.succeeded()) {
        grant(mine, c, fault);
      } else if (c.what == operation::renew) {
        if (mine.depth > 0 && !c.is_definite()) grant(mine, c, fault);
      } else {
        fail(mine, c, fault_affecting(history_, c));
      }
    }
    for (std::size_t n = 0, all = claims_.size(); n < all; ++n) cut_short(n);
    return std::move(claims_);
  }

 private:
  struct owner {
    std::uint32_t depth = 0;
    std::vector<std::size_t> held{};     // claims that its last release ends
    std::vector<std::size_t> doubted{};  // claims of acquires that failed
    time_point lease_ends{};
  };

  // The last time at which a request of the call can have reached the server.
  time_point last_effect(const call_record& c) const {
    time_point last = c.ended;
    for (const fault_record& f : history_.faults) {
      if (!f.hits(c.process) || f.began > c.ended || f.ended < c.began) continue;
      if (f.what == disruption::exit) return f.began;
      if (!f.only_degrades()) last = std::max(last, f.ended);
    }
    return last;
  }

  void add_call(const call_record& c) {
    claims_.push_back({&c, c.began, last_effect(c), false, true, between_steps});
  }

  void grant(owner& mine, const call_record& c, const fault_record* fault) {
    if (c.what == operation::acquire) mine.depth = lock_.is_reentrant ? mine.depth + 1 : 1;
    claim added{&c, c.began};
    if (fault == nullptr && c.ended != never) {
      added.from = std::max(c.began, c.ended - lock_.tolerance / 2);
    }
    if (lock_.has_fixed_lease()) {
      // Some libraries add the new lease to the rest of the old one.
      const time_point rest = mine.held.empty() ? time_point{} : mine.lease_ends;
      added.until = mine.lease_ends = later_by(std::max(rest, last_effect(c)), c.lease);
      added.ends_by_expiry = true;
    }
    mine.held.push_back(claims_.size());
    claims_.push_back(added);
  }

  // What a call with an unknown outcome can leave behind.
  claim leftover(const call_record& c) const {
    const time_point last = last_effect(c);
    if (lock_.is_session_bound) {
      const fault_record* const fault = fault_during(history_, c);
      const bool may_expire = fault != nullptr && can_end_hold(lock_, *fault);
      const duration expiry = may_expire ? time_to_expire(lock_) : duration{};
      return {&c, c.began, later_by(last, std::max(lock_.cleanup, expiry))};
    }
    if (!lock_.has_lease()) return {&c, c.began, never, false, false, for_ever};
    return {&c, c.began, later_by(last, c.lease), true, false, until_expiry};
  }

  void fail(owner& mine, const call_record& c, const fault_record* fault) {
    if (fault == nullptr && (c.was_kept_out() || c.got == reply::none)) return;
    if (is_within_outage(history_, c)) return;
    const bool can_withdraw = fault != nullptr && c.got != reply::none && !loses_traffic(c);
    const bool never_had_room = is_queued_until(c, last_effect(c));
    // A refusal says that the call took nothing, so it excuses a place in the queue at most.
    const bool may_stay_queued = c.was_kept_out() ? never_had_room : is_queued_until(c, c.began);
    if (lock_.is_fair && !lock_.is_session_bound && !can_withdraw && may_stay_queued) {
      const bool has_died = fault != nullptr && fault->what == disruption::exit;
      claims_.push_back({&c, c.began, never, false, false, has_died ? dead_waiter : failed_waiter});
      return;
    }
    if (c.got == reply::none && last_effect(c) == never) return;
    // A client with a session may clean up in the background.
    const bool took_nothing = c.was_kept_out() || (can_withdraw && never_had_room);
    if (took_nothing && !lock_.is_session_bound) return;
    mine.doubted.push_back(claims_.size());
    claims_.push_back(leftover(c));
  }

  bool is_queued_until(const call_record& c, time_point until) {
    if (!holds_) holds_ = holds_in(lock_, history_);
    return is_behind_holder(lock_, *holds_, c, until);
  }

  // Whether a fault can have kept a request of the call, such as its clean-up, from the server.
  bool loses_traffic(const call_record& c) const {
    return std::ranges::any_of(history_.faults, [&](const fault_record& f) {
      return f.hits(c.process) && f.began < end_of_clean_up(history_, c) && f.ended > c.began &&
             f.what != disruption::cancel && (f.what != disruption::delay || f.drops_message);
    });
  }

  // A release that fails although its client has been working since the last fault.
  bool fails_for_good(const call_record& c) const {
    const fault_record* const last = fault_before_end(history_, c);
    if (last == nullptr || !c.failed()) return false;
    return std::ranges::any_of(history_.calls, [&](const call_record& other) {
      return other.client == c.client && other.what == operation::acquire && other.succeeded() &&
             other.began > last->ended && other.ended < c.began;
    });
  }

  void end(std::vector<std::size_t>& which, time_point at) {
    for (const std::size_t n : std::exchange(which, {})) {
      if (claims_[n].until <= at) continue;
      claims_[n].until = at;
      claims_[n].ends_by_expiry = false;
    }
  }

  void release(owner& mine, const call_record& c, const fault_record* fault) {
    if (mine.depth == 0) {
      if (c.succeeded() && c.is_confirmed && fault == nullptr) end(mine.doubted, c.ended);
      return;
    }
    if (!c.is_definite() && !fails_for_good(c)) {
      for (const std::size_t n : mine.held) {
        claims_[n].limit = lock_.has_fixed_lease() ? until_expiry : until_retry;
      }
      return;
    }
    if (c.is_definite() && --mine.depth > 0) return;
    const time_point since = mine.held.empty() ? c.began : claims_[mine.held.front()].from;
    // An acquire that failed may have counted as one more level.
    const bool may_be_nested =
        lock_.is_reentrant && std::ranges::any_of(mine.doubted, [&](std::size_t n) {
          return claims_[n].until > since && !is_displaced_before(claims_[n], since);
        });
    const bool was_disturbed = fault_between(history_, c.process, since, c.ended) != nullptr;
    // A scoped lock cannot repeat a failed release, so the lock must then end by itself.
    const bool is_abandoned = !c.reached_library;
    for (const std::size_t n : mine.held) claims_[n].limit = nullptr;
    end(mine.held, c.ended);
    if (may_be_nested || is_abandoned || (was_disturbed && lock_.is_session_bound)) {
      claims_.push_back(leftover(c));
    }
  }

  // The first grant to another client that shows that the claim was gone.
  time_point displaced_at(const claim& old) const {
    const call_record& mine = *old.origin;
    for (const call_record& c : history_.calls) {
      if (c.what != operation::acquire || !c.succeeded() || c.key != mine.key) continue;
      if (c.client == mine.client || (c.is_shared && mine.is_shared)) continue;
      if (c.began > last_effect(mine) && fault_during(history_, c) == nullptr) return c.ended;
    }
    return never;
  }

  bool is_displaced_before(const claim& old, time_point t) const { return displaced_at(old) < t; }

  // A claim ends when its client is silent for too long, or when another client gets the lock.
  void cut_short(std::size_t n) {
    claim mine = claims_[n];
    if (mine.is_in_call || mine.limit == dead_waiter || mine.limit == failed_waiter) return;
    const time_point displaced = displaced_at(mine);
    if (displaced < mine.until)
      mine = {mine.origin, mine.from, displaced, false, false, mine.limit};
    for (const fault_record& f : history_.faults) {
      if (!f.hits(mine.origin->process) || !stops_all_traffic(f.what)) continue;
      if (f.ended < mine.from || (lock_.has_fixed_lease() && !lock_.is_session_bound)) continue;
      const bool closes = f.what == disruption::exit || f.what == disruption::outage;
      if (time_to_expire(lock_) == duration{} && !(closes && lock_.is_connection_bound())) continue;
      const time_point expired = f.began + time_to_expire(lock_);
      if (expired > f.ended || expired >= mine.until) continue;
      // A watchdog may take a free lock again.
      if (f.ended < mine.until) claims_.push_back({mine.origin, f.ended, mine.until});
      mine = {mine.origin, mine.from, expired, lock_.has_lease()};
    }
    claims_[n] = mine;
  }

  const lock_contract& lock_;
  const history& history_;
  std::optional<std::vector<hold>> holds_;
  std::vector<claim> claims_;
  std::map<std::pair<std::uint32_t, std::uint32_t>, owner> owners_;  // by client and key
};

bool stands_in_the_way(const lock_contract& lock, const claim& other, const call_record& asking) {
  if (other.origin->key != asking.key) return false;
  if (other.origin->client != asking.client) return true;
  if (other.origin->began >= asking.began) return false;
  return !lock.is_reentrant || !other.origin->succeeded() || other.limit != nullptr ||
         other.origin->what == operation::release;
}

bool is_blocked_at(const lock_contract& lock, const history& h,
                   const std::vector<const claim*>& claims, const call_record& asking,
                   time_point t) {
  const auto cuts_off = [&](const fault_record& f) {
    return f.hits(asking.process) && f.began <= t && t < f.ended && !f.only_degrades();
  };
  if (std::ranges::any_of(h.faults, cuts_off)) return true;
  std::vector<const call_record*> holders;
  for (const claim* c : claims) {
    if (c->from <= t && t < c->until) holders.push_back(c->origin);
  }
  // A writer that waits for readers may keep new readers out.
  const auto is_waiting_writer = [&](const call_record& c) {
    return c.what == operation::acquire && c.key == asking.key && !c.is_shared && c.began <= t &&
           t < c.ended;
  };
  return leaves_no_room(lock, holders, asking.is_shared) ||
         (!holders.empty() && std::ranges::any_of(h.calls, is_waiting_writer));
}

}  // namespace

std::vector<claim> claims_in(const lock_contract& lock, const history& h) {
  return claim_finder(lock, h).find();
}

std::vector<stretch> free_stretches(const lock_contract& lock, const history& h,
                                    const std::vector<claim>& claims, const call_record& asking,
                                    time_point from) {
  std::vector<const claim*> relevant;
  std::vector<time_point> changes{from};
  const auto add = [&changes](time_point a, time_point b) {
    changes.insert(changes.end(), {a, b});
  };
  for (const claim& c : claims) {
    if (c.until <= from || !stands_in_the_way(lock, c, asking)) continue;
    relevant.push_back(&c);
    add(c.from, c.until);
  }
  for (const fault_record& f : h.faults) add(f.began, f.ended);
  for (const call_record& c : h.calls) {
    if (asking.is_shared && !c.is_shared && c.key == asking.key) add(c.began, c.ended);
  }
  std::erase_if(changes, [from](time_point t) { return t < from || t == never; });
  std::ranges::sort(changes);
  std::vector<stretch> found;
  for (const time_point t : changes) {
    const bool was_free = !found.empty() && found.back().until == never;
    const bool is_free = !is_blocked_at(lock, h, relevant, asking, t);
    if (is_free && !was_free) found.push_back({t, never});
    if (was_free && !is_free) found.back().until = t;
  }
  return found;
}

const fault_record* fault_affecting(const history& h, const call_record& c) {
  const fault_record* const during = fault_during(h, c);
  return during != nullptr ? during : fault_between(h, c.process, c.began, end_of_clean_up(h, c));
}

duration time_to_expire(const lock_contract& lock) {
  if (!lock.has_session_timeout()) return lock.lease;
  return std::max(lock.lease, lock.session_timeout + lock.session_grace);
}

}  // namespace lockmark::audit
