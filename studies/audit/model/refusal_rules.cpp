// A free lock refuses nobody, even if it works again a moment later.
//
// The rule about waiters needs seconds of refusals. This one judges a single call, so it first
// rules out every harmless reason for a refusal: a contender, a lease that ends a little late, a
// clean-up that is still under way, and a timeout that passed on a slow machine.
#include <algorithm>

#include "harness/base/lists.hpp"
#include "studies/audit/model/outlook.hpp"
#include "studies/audit/model/rules.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

// For a server to notice a closed connection, or to execute a request that nobody waits for.
constexpr duration settling_time = 300ms;
constexpr duration clock_rounding = 20ms;

bool is_behind_claim(const evidence& e, const std::vector<claim>& claims, const call_record& c) {
  return std::ranges::any_of(claims, [&](const claim& other) {
    const bool may_expire =
        other.ends_by_expiry || (e.lock.is_session_bound && !e.h.faults.empty());
    const duration lateness = may_expire ? e.lock.lease + e.lock.tolerance : 0s;
    return other.origin->key == c.key && other.from < c.ended &&
           later_by(other.until, lateness) > c.began;
  });
}

// Some libraries report a broken connection as a refusal. That does not explain a refusal without
// any request, once the client has reached the server again.
bool may_be_reconnecting(const history& h, const call_record& c) {
  const fault_record* const fault = fault_before_end(h, c);
  if (fault == nullptr && !h.former_victims.contains(c.process)) return false;
  if (!c.sent_nothing) return true;
  return fault != nullptr && std::ranges::none_of(h.requests, [&](const request_record& r) {
           return r.process == c.process && r.at > fault->ended && r.answered < c.began;
         });
}

bool has_contender(const history& h, const call_record& c) {
  return std::ranges::any_of(h.calls, [&c](const call_record& other) {
    return other.key == c.key && other.client != c.client && other.began < c.ended &&
           other.ended > c.began;
  });
}

bool is_in_any_call(const history& h, const request_record& r) {
  return std::ranges::any_of(h.calls, [&r](const call_record& c) {
    return c.process == r.process && c.began < r.at && r.at < c.ended &&
           r.key.value_or(c.key) == c.key;
  });
}

bool awaits_clean_up(const evidence& e, const call_record& c) {
  return std::ranges::any_of(e.h.requests, [&](const request_record& r) {
    return r.key.value_or(c.key) == c.key && r.at > c.began - settling_time &&
           r.at < c.began + e.lock.tolerance && !is_in_any_call(e.h, r);
  });
}

// Whether the last call or fault that can have kept the lock taken had settled by then.
bool had_settled(const evidence& e, const call_record& c, time_point by) {
  const bool is_slow = e.lock.is_session_bound || e.lock.is_replicated || !e.h.faults.empty();
  const time_point quiet_since = by - (is_slow ? settling_time : clock_rounding);
  const auto is_recent_call = [&](const call_record& other) {
    const bool is_own_refusal = other.client == c.client && other.was_kept_out();
    return other.key == c.key && !is_own_refusal && other.began < by && other.ended > quiet_since;
  };
  const auto is_recent_fault = [&](const fault_record& f) {
    return f.began < by && (f.what == disruption::exit ? f.began : f.ended) > quiet_since;
  };
  return std::ranges::none_of(e.h.calls, is_recent_call) &&
         std::ranges::none_of(e.h.faults, is_recent_fault);
}

std::optional<violation> judge_refusal_of_free_lock(const evidence& e, const call_record& c) {
  const std::vector<const request_record*> sent = requests_of(e.h, c);
  const auto is_slow = [](const request_record* r) { return r->answered > r->at + settling_time; };
  if (std::ranges::any_of(sent, is_slow) || awaits_clean_up(e, c)) return std::nullopt;
  const auto names_key = [&c](const request_record& r) {
    return r.process == c.process && r.key == c.key;
  };
  const bool has_not_asked =
      c.sent_nothing || (sent.empty() && std::ranges::any_of(e.h.requests, names_key));
  if (!has_not_asked && !had_settled(e, c, sent.empty() ? c.began : sent.back()->at))
    return std::nullopt;
  const bool has_polled = 2 * distinct(sent, &request_record::name).size() < sent.size();
  // A try has no timeout that could pass, but its adapter may use a short one.
  const duration prompt = c.is_try() ? clock_rounding : c.wait / 2;
  const bool may_be_slowness = c.ended - c.began > prompt && !has_polled;
  if (may_be_slowness && c.wait < 1s && !c.is_try()) return std::nullopt;
  return violation{.broken = rule::leftover,
                   .detail = "is refused, although nobody holds the lock or waits for it",
                   .client = c.client,
                   .at = c.ended,
                   .witness = &c,
                   .is_transient = true,
                   .may_be_slowness = may_be_slowness,
                   .is_immediate = has_not_asked && !may_be_slowness};
}

}  // namespace

std::optional<violation> find_wrong_refusal(const evidence& e, const std::vector<claim>& claims) {
  if (e.lock.takes_over_by_waiting) return std::nullopt;
  for (const call_record& c : e.h.calls) {
    if (c.what != operation::acquire || !c.was_kept_out() || may_have_stopped(e.lock, e.h, c))
      continue;
    if (is_behind_claim(e, claims, c) || may_be_reconnecting(e.h, c) || has_contender(e.h, c))
      continue;
    if (auto wrong = judge_refusal_of_free_lock(e, c); wrong) return wrong;
  }
  return std::nullopt;
}

}  // namespace lockmark::audit
