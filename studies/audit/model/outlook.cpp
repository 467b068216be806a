#include "studies/audit/model/outlook.hpp"

#include <algorithm>

#include "studies/audit/model/holds.hpp"

namespace lockmark::audit {
namespace {

void add_entitlements(const lock_contract& lock, const history& h, const call_record& asking,
                      outlook& ahead) {
  std::vector<hold> others = holds_in(lock, h);
  std::erase_if(others, [&](const hold& held) {
    return held.grant->key != asking.key || held.grant->client == asking.client ||
           !held.is_believed_at(h.now);
  });
  std::ranges::sort(others, std::ranges::greater{}, &hold::certain_until);
  std::vector<const call_record*> holders;
  for (const hold& held : others) {
    holders.push_back(held.grant);
    if (!leaves_no_room(lock, holders, asking.is_shared)) continue;
    ahead.certain_until = held.certain_until;
    ahead.is_believed_held = true;
    return;
  }
}

}  // namespace

outlook look_ahead(const lock_contract& lock, const history& h, const call_record& asking) {
  std::vector<claim> claims = claims_in(lock, h);
  for (claim& c : claims) {
    const fault_record* const fault = fault_during(h, *c.origin);
    if (fault == nullptr || fault->ended != never || fault->what == disruption::exit) continue;
    if (fault->what == disruption::delay || time_to_expire(lock) == duration{}) continue;
    if (fault->only_degrades()) continue;
    c.until = std::min(c.until, fault->began + time_to_expire(lock));
    c.ends_by_expiry = lock.has_lease();
  }
  outlook ahead{.allowance = allowance_for(lock, h, claims, asking)};
  const std::vector<stretch> free = free_stretches(lock, h, claims, asking, h.now);
  if (!free.empty() && free.back().until == never) ahead.free_from = free.back().from;
  add_entitlements(lock, h, asking, ahead);
  return ahead;
}

duration allowance_for(const lock_contract& lock, const history& h,
                       const std::vector<claim>& claims, const call_record& asking) {
  duration allowed = lock.tolerance;
  if (fault_before_end(h, asking) != nullptr && !may_have_stopped(lock, h, asking)) {
    const auto is_long = [&asking](const fault_record& f) {
      return f.hits(asking.process) &&
             (f.what == disruption::outage || f.what == disruption::server_loss);
    };
    const auto is_error = [&asking](const call_record& c) {
      return c.client == asking.client && c.began <= asking.began && c.failed();
    };
    const bool may_back_off =
        std::ranges::any_of(h.calls, is_error) || std::ranges::any_of(h.faults, is_long);
    allowed = may_back_off ? lock.recovery : 2 * lock.tolerance;
  }
  // Nobody announces an expiry. Some waiters sleep for a lease, or watch the lock for that long.
  const time_point last = std::min(asking.ended, h.now);
  const bool follows_expiry = std::ranges::any_of(claims, [&](const claim& c) {
    return c.origin->key == asking.key && c.ends_by_expiry && c.until < last + lock.recovery;
  });
  return follows_expiry || lock.takes_over_by_waiting ? allowed + lock.lease : allowed;
}

bool may_have_stopped(const lock_contract& lock, const history& h, const call_record& c) {
  if (!lock.is_session_bound || lock.must_replace_session) return false;
  return std::ranges::any_of(h.faults, [&](const fault_record& f) {
    return f.hits(c.process) && f.began < c.ended && can_end_hold(lock, f);
  });
}

bool cancels(const lock_contract& lock, const history& h, const fault_record& f,
             const call_record& c) {
  if (f.what != disruption::cancel || !f.hits(c.process) || f.began < c.began) return false;
  return std::ranges::none_of(h.calls, [&](const call_record& other) {
    return other.process == c.process && other.client != c.client && other.began < f.began &&
           other.ended > f.began && other.ended < f.began + lock.tolerance;
  });
}

time_point due_at(const lock_contract& lock, const history& h, const call_record& c) {
  if (c.what == operation::acquire && !lock.has_timeout && !c.is_try()) {
    const auto is_cancel = [&](const fault_record& f) { return cancels(lock, h, f, c); };
    if (std::ranges::none_of(h.faults, is_cancel)) return never;
  }
  time_point due = c.began + c.wait + lock.tolerance;
  for (const fault_record& f : h.faults) {
    if (f.began > c.ended || f.what == disruption::cancel) continue;
    const bool is_lasting = f.only_degrades();
    if (f.hits(c.process)) {
      const time_point ended = is_lasting ? f.began : f.ended;
      due = std::max(due, later_by(std::max(c.began + c.wait, ended), lock.recovery));
    } else if (f.ended > c.began && f.what != disruption::exit && !is_lasting) {
      // The call can be stuck on the server behind the other client's transaction.
      due = std::max(due, later_by(f.ended, 2 * lock.tolerance));
    }
  }
  return due;
}

}  // namespace lockmark::audit
