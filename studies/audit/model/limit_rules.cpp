// Decides whether a bad outcome of a fault is a LIMIT.
//
// It is one only if no client with the same features could have avoided it. A client cannot act
// while it is paused or dead, and cannot reach the server while it is cut off. But any client can
// read its own clock, and can avoid holding a transaction open between two requests.
#include <fmt/format.h>

#include <algorithm>

#include "studies/audit/model/rules.hpp"

namespace lockmark::audit {

namespace {

bool was_paused(const history& h, std::uint32_t process, time_point from, time_point until) {
  return std::ranges::any_of(h.faults, [&](const fault_record& f) {
    return f.what == disruption::pause && f.hits(process) && f.began < until && f.ended > from;
  });
}

// Whether the call stalled for a whole lease or session timeout, and the library ran afterwards. A
// pause can begin after the library has returned, so it counts only if a reply followed it.
bool has_outlasted_lock(const evidence& e, const call_record& c) {
  const duration lifetime = e.lock.has_lease() ? c.lease : e.lock.session_timeout;
  return lifetime > duration{} && std::ranges::any_of(e.h.faults, [&](const fault_record& f) {
           const time_point expired = std::max(f.began, c.began) + lifetime;
           const bool stalls = f.stalls_client() || f.what == disruption::outage;
           if (!f.hits(c.process) || !stalls || std::min(f.ended, c.ended) < expired) return false;
           return f.what != disruption::pause ||
                  std::ranges::any_of(e.h.requests, [&](const request_record& r) {
                    return r.process == c.process && r.answered > expired && r.answered < c.ended;
                  });
         });
}

violation expired_on_arrival(const call_record& c, time_point at) {
  const bool renews = c.what == operation::renew;
  return {.broken = renews ? rule::renewal : rule::validity,
          .finding = renews ? "a renewal that outlasted the lease reports success"
                            : "acquire reports success although the lock expired during the call",
          .detail = fmt::format("relies on a call that took {}, and another client holds the lock",
                                in_milliseconds(c.ended - c.began)),
          .client = c.client,
          .at = at,
          .witness = &c,
          .is_transient = true};
}

// A fault has ended the hold, and no fencing token protects the resource.
void judge_two_holders(const evidence& e, const hold& stale, time_point at, judgement& found) {
  const call_record& promise = stale.promise();
  const disruption by = stale.exposed_by != nullptr ? stale.exposed_by->what : disruption::delay;
  const bool is_told = std::ranges::count(e.h.notices, stale.given_up_at, &loss_notice::at) > 0;
  if (by == disruption::server_loss && !e.lock.keeps_data) {
    found.limits.emplace_back(
        "two holders after a restart or failover, because the server does not keep its locks");
  } else if (e.lock.is_connection_bound()) {
    found.limits.emplace_back(
        "two holders after a lost connection, which ends a session-bound lock");
  } else if (!e.lock.has_tokens && has_outlasted_lock(e, promise) &&
             fault_between(e.h, promise.process, promise.ended, at) == nullptr) {
    found.violations.push_back(expired_on_arrival(promise, at));
  } else if (was_paused(e.h, promise.process, promise.began, at)) {
    found.limits.emplace_back(
        "two holders after a pause longer than the lease or session timeout (true of any such lock "
        "without fencing tokens)");
  } else if (!is_told) {
    found.limits.emplace_back(
        "two holders after a long delay or outage (true of any such lock that has no fencing "
        "tokens and does not report the loss)");
  } else if (stale.given_up_at > at + lease_margin(e.lock) &&
             !was_paused(e.h, promise.process, at, at + lease_margin(e.lock))) {
    found.violations.push_back(
        {.broken = rule::validity,
         .finding = "the library reports a loss only after another client has got the lock",
         .detail = "is told of its loss only " + in_milliseconds(stale.given_up_at - at) + " later",
         .client = promise.client,
         .at = at,
         .may_be_slowness = true});
  }
}

// A lease or session timeout promises that a silent client blocks nobody for longer. Returns
// whether the stalled call has kept `p` out beyond that time, with nobody else in its way.
bool blocks_beyond_expiry(const evidence& e, const std::vector<claim>& claims,
                          const call_record& stalled, const pursuit& p, judgement& found) {
  const fault_record* const stall = fault_during(e.h, stalled);
  if (time_to_expire(e.lock) == duration{} || e.lock.is_fair || !stall->stalls_client())
    return false;
  if (stall->what == disruption::delay || fault_before_end(e.h, *p.last) != nullptr) return false;
  const time_point expired = std::max(stall->began + time_to_expire(e.lock), p.first->began);
  const time_point due = expired + e.lock.lease + e.lock.tolerance;
  const auto is_in_way = [&](const claim& other) {
    return other.origin->key == stalled.key && other.origin->process != stalled.process &&
           other.origin != p.last && other.from < due && other.until > expired;
  };
  if (std::min({p.last->ended, stall->ended, e.h.now}) < due ||
      std::ranges::any_of(claims, is_in_way))
    return false;
  found.violations.push_back(
      {.broken = rule::stall,
       .finding = "a client that stalls between two requests blocks the lock beyond its lease",
       .detail =
           "is still kept out, " + in_milliseconds(due - stall->began) + " after the stall began",
       .client = p.last->client,
       .at = due,
       .witness = &stalled,
       .is_transient = true,
       .clue = stalled_call});
  return true;
}

}  // namespace

void judge_stale_hold(const evidence& e, const hold& stale, const hold& other, time_point at,
                      judgement& found) {
  const call_record& promise = stale.promise();
  const bool has_own_promise = e.lock.reports_validity && e.lock.has_fixed_lease() &&
                               promise.valid_until != never && stale.exposed_by == nullptr;
  const bool is_disturbed = stale.exposed_by != nullptr ||
                            fault_between(e.h, promise.process, promise.began, at) != nullptr;
  if (has_own_promise && at < promise.valid_until - lease_margin(e.lock)) {
    found.violations.push_back(
        {rule::validity,
         is_disturbed ? "the reported validity ignores a delay, so an expired grant looks valid"
                      : "another client gets the lock while the reported validity has not ended",
         "counts on the lock for another " + in_milliseconds(promise.valid_until - at) +
             ", although another client holds it",
         promise.client, at, &promise});
    return;
  }
  const bool is_fenced = e.lock.has_tokens && stale.grant->token < other.grant->token;
  if (is_disturbed && !is_fenced) judge_two_holders(e, stale, at, found);
}

void judge_blocking(const evidence& e, const std::vector<claim>& claims, const pursuit& p,
                    judgement& found) {
  const call_record& last = *p.last;
  for (const claim& c : claims) {
    if (c.is_in_call && c.origin->key == last.key &&
        blocks_beyond_expiry(e, claims, *c.origin, p, found))
      return;
  }
  if (last.succeeded() || last.failed() || fault_during(e.h, last) != nullptr) return;
  const time_point at = std::min(last.ended, e.h.now);
  const auto is_there = [&](const hold& held) {
    return held.grant->key == last.key && held.is_certain_at(last.began) && !held.grant->is_shared;
  };
  if (std::ranges::any_of(e.holds, is_there)) return;
  for (const claim& c : claims) {
    if (c.origin->key != last.key || c.limit == nullptr || c.from > at || c.until < at) continue;
    if (c.is_in_call && c.until <= e.h.now && at - p.first->began < e.lock.tolerance) continue;
    const fault_record* const fault = fault_between(e.h, c.origin->process, at, at);
    if (fault != nullptr && !fault->only_degrades()) {
      found.limits.emplace_back(c.limit);
    } else if (!c.is_in_call && found.note.empty()) {
      // The client could clean up, so this is no limit. The contract does not require it to.
      found.note = c.limit;
      found.note_about = note_topic::leftover;
    }
  }
}

}  // namespace lockmark::audit
