// Two entitlements must not conflict, and fencing tokens follow the order of the grants.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "studies/audit/model/rules.hpp"

namespace lockmark::audit {
namespace {

constexpr const char* false_renewal =
    "renew reports success although the client no longer holds the lock";
constexpr const char* harmful_renewal = "renew shortens or ends another client's lease";
constexpr const char* early_expiry = "the lock is freed before its lease ends";
constexpr const char* expired_waiter =
    "a waiter whose lease or session has expired is still granted the lock";

// Whether the watchdog has sent nothing for so long that the lease ended by itself.
bool has_lapsed(const evidence& e, const hold& held, time_point at) {
  if (!e.lock.has_watchdog) return false;
  const call_record& grant = *held.grant;
  const duration lease = grant.lease - lease_margin(e.lock);
  time_point renewed = held.since();
  for (const request_record& r : e.h.requests) {
    const bool may_renew = r.process == grant.process && r.key.value_or(grant.key) == grant.key;
    if (may_renew && r.at < std::min(at, renewed + lease)) renewed = std::max(renewed, r.at);
  }
  return renewed + lease < at;
}

// Whether the hold would have ended by then without any fault, as the calibration has seen.
bool has_expired_early(const evidence& e, const hold& held, time_point at) {
  const call_record& promise = held.promise();
  const duration age = at - promise.ended + lease_margin(e.lock);
  return e.lock.early_expiry > 0 && held.renewal == nullptr && age < promise.lease &&
         age >= promise.lease * e.lock.early_expiry;
}

// Whether the lock was still taken after the call, which then cannot have deleted it.
bool stayed_taken(const evidence& e, const call_record& suspect, const hold& later) {
  // A call whose process was killed never returns, but it sends nothing afterwards.
  const fault_record* const fault = fault_during(e.h, suspect);
  const time_point ended = fault != nullptr && fault->what == disruption::exit
                               ? std::min(suspect.ended, fault->began + lease_margin(e.lock))
                               : suspect.ended;
  const bool has_polled =
      std::ranges::count_if(requests_of(e.h, *later.grant), [&](const request_record* r) {
        return r->at > later_by(ended, lease_margin(e.lock)) &&
               r->at < later.since() - std::chrono::seconds{1};
      }) > 1;
  return has_polled || std::ranges::any_of(e.h.calls, [&](const call_record& c) {
           return c.key == suspect.key && c.was_kept_out() && c.began > ended &&
                  c.ended < later.since();
         });
}

// A call by a client that had no right to change the earlier hold, between the two grants.
const call_record* harmful_call(const evidence& e, const hold& earlier, const hold& later) {
  const call_record* found = nullptr;
  if (has_lapsed(e, earlier, later.since())) return found;
  const bool has_doubtful_renewal =
      earlier.renewal != nullptr && fault_during(e.h, *earlier.renewal) != nullptr;
  for (const call_record& c : e.h.calls) {
    if (c.began > later.since()) break;
    if (c.key != earlier.grant->key || c.client == earlier.grant->client) continue;
    if (&c == later.grant || !c.reached_library || c.ended < earlier.since()) continue;
    const bool is_disturbed = fault_during(e.h, c) != nullptr;
    const bool is_suspect = c.what == operation::acquire
                                ? is_disturbed && !c.succeeded() && !has_doubtful_renewal
                                : is_disturbed || c.began > earlier.since();
    // In a semaphore, the other holders come and go all the time.
    // Another reader's release also proves nothing if the hold may have expired since.
    const bool may_be_routine =
        later.grant->is_shared || depends_on_watchdog(e.lock, earlier, later.since());
    const bool is_routine = c.is_shared && may_be_routine && c.is_definite() &&
                            std::ranges::any_of(e.holds, [&c](const hold& own) {
                              return own.grant->client == c.client &&
                                     own.certain_until >= c.began && own.since() < c.began;
                            });
    if (!is_suspect || is_routine) continue;
    if (c.what != operation::renew && stayed_taken(e, c, later)) continue;
    if (found == nullptr || c.what != operation::acquire) found = &c;
  }
  return found;
}

// Whether the later grant came one lease after a renewal by a former holder, whose lease is shorter
// than that of the earlier hold. A watchdog's renewal is no call, so only the times show it.
bool has_lease_of_former_holder(const evidence& e, const hold& earlier, const hold& later) {
  return std::ranges::any_of(e.holds, [&](const hold& former) {
    const call_record& old = *former.grant;
    const fault_record* const stall =
        fault_between(e.h, old.process, earlier.since(), later.since());
    return old.key == earlier.grant->key && old.lease < earlier.grant->lease && stall != nullptr &&
           later.since() > later_by(stall->ended, old.lease - lease_margin(e.lock));
  });
}

// The leases differ only in the cases that stall a renewal. If that renewal takes the lock back, a
// correct release frees it.
const char* harm_by(const call_record& c, const hold& harmed) {
  if (c.what == operation::release && c.lease < harmed.grant->lease)
    return "a late renewal, or the release after it, ends another client's hold";
  if (c.what == operation::release) return "release can delete another client's lock";
  if (c.what == operation::renew) return harmful_renewal;
  return "an acquire that fails can free another client's lock";
}

// Whether another client of the same process has held the key several times over before.
bool follows_nested_hold(const evidence& e, const hold& held) {
  return std::ranges::any_of(e.holds, [&grant = *held.grant](const hold& other) {
    return other.had_inner_release && other.grant->key == grant.key &&
           other.grant->process == grant.process && other.grant->client != grant.client &&
           other.given_up_at < grant.ended;
  });
}

// Why the earlier hold ended too soon, if the history shows it.
const char* early_end_of(const evidence& e, const hold& earlier, time_point at) {
  const call_record& grant = *earlier.grant;
  const time_point first_lease_ends = earlier.granted_after + grant.lease - lease_margin(e.lock);
  const bool is_old = e.lock.has_lease() && at >= first_lease_ends;
  const fault_record* const fault = fault_between(e.h, grant.process, time_point::min(), at);
  if (fault != nullptr && fault->began > grant.began && fault->ended <= earlier.granted_after &&
      can_end_hold(e.lock, *fault)) {
    return expired_waiter;
  }
  if (fault != nullptr && fault->what == disruption::server_loss &&
      fault->began > earlier.since()) {
    return "the lock is lost in a restart or failover, although the server keeps its data";
  }
  if (earlier.had_inner_release) {
    return is_old && e.lock.has_watchdog ? "the inner release of a nested lock stops the watchdog"
                                         : "a nested lock is freed before its last release";
  }
  if (e.lock.has_watchdog && is_old) {
    if (fault == nullptr)
      return follows_nested_hold(e, earlier) ? idle_watchdog_after_nested_hold : idle_watchdog;
    if (fault->what == disruption::latency) return idle_watchdog_on_slow_network;
    return fault->ended > earlier.since() ? idle_watchdog_after_failure : idle_watchdog_after_fault;
  }
  const bool is_late = e.lock.has_fixed_lease() && at - earlier.since() > grant.lease / 8;
  return is_late && earlier.renewal == nullptr ? early_expiry : nullptr;
}

// What the earlier holder's own renewal did wrong, if it made any.
const char* bad_renewal_of(const evidence& e, const hold& earlier, time_point at) {
  const call_record& grant = *earlier.grant;
  const bool has_renewed = std::ranges::any_of(e.h.calls, [&](const call_record& c) {
    return c.what == operation::renew && c.client == grant.client && c.key == grant.key &&
           c.began > earlier.since() && c.began < at;
  });
  // A hold that has outlasted its first lease, even if rounded up to seconds, was extended.
  const duration rounding = std::chrono::milliseconds{1500};
  if (!has_renewed || at > earlier.since() + grant.lease + rounding) return nullptr;
  return at >= earlier.granted_after + grant.lease - lease_margin(e.lock)
             ? "renew reports success but does not extend the lease"
         : at > earlier.promise().ended + rounding / 2
             ? "renew releases the lock or shortens its lease"
             : "renew releases the lock";
}

const char* kind_of_overlap(const hold& earlier, const hold& later) {
  const call_record& first = *earlier.grant;
  const call_record& second = *later.grant;
  if (first.is_shared && second.is_shared)
    return "a semaphore admits more holders than it has permits";
  if (first.is_shared) return "a writer gets the lock while a reader holds it";
  if (second.is_shared) return "a reader gets the lock while a writer holds it";
  return first.process == second.process
             ? "two clients in one process hold the lock at the same time"
             : "two clients hold the lock at the same time";
}

violation explain_overlap(const evidence& e, const hold& earlier, const hold& later,
                          bool in_depth) {
  violation v{rule::exclusion, kind_of_overlap(earlier, later),
              "holds the lock, although another client still holds it", later.grant->client,
              later.since()};
  v.witness = &earlier.promise();
  // A stall can outlast a lease, or keep a client from renewing its lease or session.
  duration at_risk_after = duration::max();
  if (e.lock.has_lease()) at_risk_after = earlier.grant->lease / (e.lock.has_watchdog ? 2 : 1);
  if (e.lock.has_session_timeout())
    at_risk_after = std::min(at_risk_after, e.lock.session_timeout / 2);
  v.is_proof =
      later.since() - std::min(earlier.promise().began, later.grant->began) < at_risk_after;
  if (!in_depth) return v;
  const bool follows_renewal =
      earlier.grant->what == operation::renew && harmful_call(e, earlier, later) == nullptr;
  if (later.grant->what == operation::renew || follows_renewal) {
    v.broken = rule::renewal;
    v.finding = false_renewal;
  } else if (has_expired_early(e, earlier, later.since())) {
    v.finding = early_expiry;
  } else if (has_lease_of_former_holder(e, earlier, later)) {
    v.broken = rule::harm;
    v.finding = harmful_renewal;
    v.clue = "harm: renew";
  } else if (const call_record* const c = harmful_call(e, earlier, later); c != nullptr) {
    v.broken = rule::harm;
    v.finding = harm_by(*c, earlier);
    v.culprit = c;
  } else if (const char* const why = early_end_of(e, earlier, later.since()); why != nullptr) {
    v.finding = why;
  } else if (const char* const how = bad_renewal_of(e, earlier, later.since()); how != nullptr) {
    v.broken = rule::renewal;
    v.finding = how;
  } else if (const fault_record* const f = fault_during(e.h, *later.grant);
             f != nullptr && f->ended <= later.granted_after && can_end_hold(e.lock, *f) &&
             f->ended - f->began >= e.lock.session_timeout && e.lock.has_session_timeout()) {
    v.finding = expired_waiter;
  }
  v.is_unexplained_overlap = v.finding == kind_of_overlap(earlier, later);
  if (v.is_unexplained_overlap) v.clue = late_reply_clue(e.h, *later.grant);
  // Only now is this a defect, because a library may rightly grant a lock that it already owns.
  if (v.broken == rule::exclusion && later.grant->sent_nothing) {
    v.finding += ", and the second acquire sent no request to the server";
  }
  return v;
}

std::vector<const call_record*> grants_of(const std::vector<const hold*>& holds) {
  std::vector<const call_record*> grants;
  grants.reserve(holds.size());
  for (const hold* held : holds) grants.push_back(held->grant);
  return grants;
}

// Whether the server must have granted `first` before `second`.
bool is_granted_before(const hold& first, const hold& second) {
  if (first.grant->is_shared) return first.given_up_at < second.grant->began;
  if (first.since() < second.granted_after) return true;
  // A grant that had expired when it arrived is older than the hold that it arrived in.
  return !first.is_certain_at(first.since()) && second.is_certain_at(first.since()) &&
         first.granted_after < second.since() && first.grant->began < second.since();
}

// A nested acquire continues the client's hold, and so can an acquire after a failed release.
bool may_share_token(const evidence& e, const hold& first, const hold& second) {
  const call_record& grant = *first.grant;
  if (grant.client != second.grant->client) return false;
  if (first.given_up_at == second.since()) return true;
  return grant.token == second.grant->token &&
         std::ranges::none_of(e.h.calls, [&](const call_record& c) {
           return c.what == operation::release && c.client == grant.client && c.key == grant.key &&
                  c.succeeded() && c.began > first.since() && c.began < second.since();
         });
}

}  // namespace

bool depends_on_watchdog(const lock_contract& lock, const hold& held, time_point at) {
  return lock.has_watchdog && at > held.since() + held.grant->lease - lease_margin(lock);
}

std::string late_reply_clue(const history& h, const call_record& c) {
  const fault_record* const f = fault_before_end(h, c);
  const bool was_late = f != nullptr && f->ended < c.began &&
                        (f->what == disruption::delay || f->what == disruption::partition);
  return was_late ? "a wrong result after a late reply" : "";
}

void check_exclusion(const evidence& e, judgement& found) {
  std::map<std::uint32_t, std::vector<const hold*>> believed;  // by key
  // Only the first overlap has a cause of its own. After it, any release can look harmful.
  bool is_first = true;
  for (const hold& next : e.holds) {
    const time_point at = next.since();
    const bool is_shared = next.grant->is_shared;
    std::vector<const hold*>& others = believed[next.grant->key];
    std::erase_if(others, [at](const hold* held) { return !held->is_believed_at(at); });
    std::vector<const hold*> certain = others;
    std::erase_if(certain, [at](const hold* held) { return !held->is_certain_at(at); });
    const bool is_full = leaves_no_room(e.lock, grants_of(certain), is_shared);
    if (is_full && next.is_certain_at(at)) {
      found.violations.push_back(
          explain_overlap(e, *certain.back(), next, std::exchange(is_first, false)));
    } else if (is_full && next.is_believed_at(at)) {
      judge_stale_hold(e, next, *certain.back(), at, found);
    } else if (next.is_believed_at(at) && leaves_no_room(e.lock, grants_of(others), is_shared)) {
      for (const hold* held : others) {
        if (held->is_certain_at(at)) continue;
        const std::size_t known = found.violations.size();
        judge_stale_hold(e, *held, next, at, found);
        if (found.violations.size() > known && has_expired_early(e, *held, at))
          found.violations.back() = explain_overlap(e, *held, next, true);
      }
    }
    others.push_back(&next);
  }
}

void check_tokens(const evidence& e, judgement& found) {
  if (!e.lock.has_tokens) return;
  std::map<std::pair<std::uint32_t, bool>, const hold*> previous;  // by key and mode
  for (const hold& next : e.holds) {
    const call_record& grant = *next.grant;
    if (grant.what != operation::acquire) continue;
    const hold* first = std::exchange(previous[{grant.key, grant.is_shared}], &next);
    if (first == nullptr) continue;
    const hold* second = &next;
    const bool are_both_fresh = !grant.is_shared && first->is_certain_at(first->since()) &&
                                next.is_certain_at(next.since()) &&
                                first->certain_until <= next.since();
    if (!are_both_fresh && !is_granted_before(*first, *second)) {
      std::swap(first, second);
      if (!is_granted_before(*first, *second)) continue;
    }
    if (second->grant->token > first->grant->token) continue;
    if (may_share_token(e, *first, *second)) continue;
    const bool may_have_forgotten = std::ranges::any_of(e.h.faults, [&](const fault_record& f) {
      return f.what == disruption::server_loss && !e.lock.keeps_data && f.began < next.since() &&
             f.ended > first->grant->began;
    });
    if (may_have_forgotten) {
      found.limits.emplace_back("fencing tokens repeat if the server loses its latest writes");
      continue;
    }
    found.violations.push_back({rule::tokens,
                                "a fencing token is not greater than the one before it",
                                fmt::format("the server granted token {} after token {}",
                                            second->grant->token, first->grant->token),
                                grant.client, next.since()});
  }
}

}  // namespace lockmark::audit
