// What a call returns and what a library reports must be true.
#include <algorithm>

#include "studies/audit/model/rules.hpp"

namespace lockmark::audit {
namespace {

// The caller's latest hold of the key before the call.
using holds_by_owner = std::map<std::pair<std::uint32_t, std::uint32_t>, std::vector<const hold*>>;

holds_by_owner by_owner(const evidence& e) {
  holds_by_owner all;
  for (const hold& held : e.holds) all[{held.grant->client, held.grant->key}].push_back(&held);
  return all;
}

const hold* hold_before(const holds_by_owner& all, const call_record& c) {
  const auto mine = all.find({c.client, c.key});
  if (mine == all.end()) return nullptr;
  const auto next = std::ranges::upper_bound(mine->second, c.began, {}, &hold::since);
  return next == mine->second.begin() ? nullptr : *std::prev(next);
}

// Whether other clients left no room for the caller at some time between `from` and `until`.
bool was_displaced(const evidence& e, const call_record& c, time_point from, time_point until) {
  const auto is_rival = [&c](const hold& held) {
    return held.grant->key == c.key && held.grant->client != c.client;
  };
  return std::ranges::any_of(e.holds, [&](const hold& next) {
    const time_point at = std::max(next.since(), from);
    if (!is_rival(next) || at >= until || !next.is_certain_at(at)) return false;
    std::vector<const call_record*> holders;
    for (const hold& held : e.holds) {
      if (is_rival(held) && held.is_certain_at(at)) holders.push_back(held.grant);
    }
    return leaves_no_room(e.lock, holders, c.is_shared);
  });
}

// The server decided the result no earlier than this. A release may send more requests afterwards,
// and so may a renewal on several servers or with a watchdog.
time_point decided_after(const evidence& e, const call_record& c) {
  const auto sent = requests_of(e.h, c);
  if (sent.empty() || e.lock.has_watchdog) return c.began;
  const auto [first, last] = std::ranges::minmax(sent, {}, &request_record::at);
  return c.what == operation::renew && !e.lock.is_replicated ? last->at : first->at;
}

void judge_success(const evidence& e, const call_record& c, const hold* held, judgement& found) {
  if (held != nullptr && held->certain_until >= (c.what == operation::renew ? c.ended : c.began)) {
    return;
  }
  const bool is_renewal = c.what == operation::renew;
  // Many libraries with sessions treat a lock that is gone as released. A repeated release may
  // report the result of the first.
  const bool is_first_release = held != nullptr && held->given_up_at >= c.began;
  if (!c.is_confirmed || (!is_renewal && (!is_first_release || e.lock.is_session_bound))) return;
  if (!was_displaced(e, c, held != nullptr ? held->since() : c.began, decided_after(e, c))) return;
  if (is_renewal) {
    found.violations.push_back(
        {rule::renewal, "renew reports success although the client no longer holds the lock",
         "is told that its hold was unbroken, although another client got the lock meanwhile",
         c.client, c.ended});
  } else {
    found.violations.push_back(
        {rule::release,
         "release reports success although another client has taken the expired lock",
         "is not told that it had lost the lock", c.client, c.ended, &c});
  }
}

// Whether the hold would have been certain throughout the call if its client had not given it up.
bool was_safe_during(const evidence& e, const hold& held, const call_record& c) {
  const call_record& promise = held.promise();
  const auto disturbs = [&](const fault_record& f) {
    return f.hits(c.process) && f.began <= c.ended && f.ended >= held.grant->began &&
           !is_overtaken(e, f, c);
  };
  if (std::ranges::any_of(e.h.faults, disturbs)) return false;
  if (!e.lock.has_fixed_lease()) return true;
  const time_point start = held.renewal != nullptr ? promise.began : held.granted_after;
  return c.ended < std::min(start + promise.lease, promise.valid_until) - lease_margin(e.lock);
}

// An error reply has no effect, so the holder is still the owner when it repeats the request. If
// another client then gets the lock before its lease ends, the release has worked.
bool has_released_despite_errors(const evidence& e, const call_record& c, const hold& held) {
  const auto may_hide_outcome = [&](const fault_record& f) {
    const bool is_brief_delay =
        f.what == disruption::delay && f.ended < f.began + lease_margin(e.lock);
    return f.hits(c.process) && f.began < c.ended &&
           (can_end_hold(e.lock, f) || (f.what != disruption::error && !is_brief_delay));
  };
  if (c.what != operation::release || std::ranges::any_of(e.h.faults, may_hide_outcome))
    return false;
  const time_point lease_ends = e.lock.has_lease() ? held.promise().began + c.lease / 2 : never;
  return was_displaced(e, c, c.ended, lease_ends);
}

// The holder is often refused because another bug has already ended its hold.
std::string clue_to_refusal(const evidence& e, const call_record& c, const hold& held) {
  const auto intruder = std::ranges::find_if(e.h.calls, [&](const call_record& other) {
    return other.key == c.key && other.client != c.client && other.failed() &&
           other.ended > held.since() && other.began < c.began;
  });
  if (intruder != e.h.calls.end()) return "harm: " + std::string(name_of(intruder->what));
  if (depends_on_watchdog(e.lock, held, c.began)) return std::string("exclusion: ") + idle_watchdog;
  return late_reply_clue(e.h, c);
}

void judge_refusal(const evidence& e, const call_record& c, const hold* held, judgement& found) {
  if (held == nullptr || held->certain_until < c.began) return;
  if (!was_safe_during(e, *held, c)) {
    if (!has_released_despite_errors(e, c, *held)) return;
    found.violations.push_back(
        {rule::release, "after an error reply, release frees the lock but reports that it was lost",
         "is told that it did not hold the lock that it has just released", c.client, c.ended});
    found.violations.back().witness = &c;
    return;
  }
  if (c.what == operation::renew) {
    found.violations.push_back({rule::renewal, "the holder cannot renew its lease",
                                "is refused, although its lease has not ended", c.client, c.ended});
  } else {
    found.violations.push_back({rule::release, "release refuses the client that holds the lock",
                                "is refused, although it holds the lock", c.client, c.ended});
  }
  found.violations.back().witness = &held->promise();
  found.violations.back().clue = clue_to_refusal(e, c, *held);
}

// A client that stalls in a transaction on the key can keep the holder's renewals waiting.
bool may_be_blocked(const evidence& e, const hold& held, time_point at) {
  return std::ranges::any_of(e.h.calls, [&](const call_record& c) {
    if (c.key != held.grant->key || c.process == held.grant->process) return false;
    return std::ranges::any_of(e.h.faults, [&](const fault_record& f) {
      return f.stalls_client() && f.hits(c.process) && c.began < f.began && f.began < c.ended &&
             f.began < at && f.ended > held.since() && can_end_hold(e.lock, f);
    });
  });
}

const char* broken_convention(const evidence& e, const call_record& c, const hold* held) {
  const bool is_holding = held != nullptr && held->given_up_at >= c.began;
  if (c.what == operation::acquire) {
    if (c.got == (e.lock.waits ? reply::busy : reply::timed_out) && !is_holding) {
      return "acquire gives the wrong reason for a refusal";
    }
    if (!c.succeeded()) return nullptr;
    if (e.lock.has_fixed_lease() && c.valid_until == never)
      return "a grant does not report its lease";
    const bool is_nested = is_holding && held->is_certain_at(c.ended);
    return is_nested && !e.lock.is_reentrant && !c.is_shared
               ? "a lock that is not reentrant is granted to its holder again"
               : nullptr;
  }
  const bool has_expired = is_holding && e.lock.has_fixed_lease() && c.what == operation::release &&
                           c.began > held->promise().ended + c.lease + lease_margin(e.lock) &&
                           held->depth == 1 && !held->had_inner_release;
  if ((is_holding && !has_expired) || !c.succeeded()) return nullptr;
  if (has_expired) return "release reports success after the lease has expired";
  return c.what == operation::renew ? "a renewal without the lock is not refused as not_owner"
                                    : "a release without the lock is not refused as not_owner";
}

}  // namespace

bool is_overtaken(const evidence& e, const fault_record& f, const call_record& c) {
  return e.lock.has_watchdog && f.what == disruption::delay && !can_end_hold(e.lock, f) &&
         f.began < c.began && c.ended < f.ended;
}

void check_results(const evidence& e, judgement& found) {
  const holds_by_owner all = by_owner(e);
  for (const call_record& c : e.h.calls) {
    const hold* const held = hold_before(all, c);
    if (c.failed()) judge_error(e, c, held, found);
    if (c.what == operation::acquire) continue;
    if (c.succeeded()) judge_success(e, c, held, found);
    if (c.got == reply::not_owner) judge_refusal(e, c, held, found);
  }
  for (const hold& held : e.holds) {
    const call_record& c = *held.grant;
    if (is_within_outage(e.h, c)) {
      found.violations.push_back({rule::exclusion, "acquire succeeds without a server",
                                  "is granted the lock while it cannot reach the server", c.client,
                                  c.ended, nullptr, true});
    }
    const bool is_fresh = c.ended < held.granted_after + c.lease / 2;
    if (!e.lock.has_fixed_lease() || c.valid_until > c.ended + c.lease / 4 || !is_fresh) continue;
    if (fault_during(e.h, c) != nullptr) continue;
    found.violations.push_back(
        {rule::validity,
         c.ended - c.began < c.lease / 2
             ? "a fresh grant is valid for less than a quarter of the requested lease"
             : "after a wait longer than the lease, a fresh grant counts as already expired",
         "gets a new grant with little or no validity left", c.client, c.ended});
  }
}

void check_notices(const evidence& e, judgement& found) {
  for (const loss_notice& n : e.h.notices) {
    if (!n.client) continue;
    const std::uint32_t told = n.client.value_or(0);
    const hold* last = nullptr;
    bool may_be_true = false;
    for (const hold& held : e.holds) {
      if (held.grant->client != told || held.grant->key != n.key || held.since() > n.at) continue;
      last = &held;
      may_be_true = may_be_true || held.certain_until < held.given_up_at;
    }
    if (last == nullptr || may_be_true) continue;
    const bool is_released = last->given_up_at < n.at;
    // A session's client may distrust a broken connection, but a watchdog has time to try again.
    const fault_record* const fault = fault_between(e.h, n.process, last->grant->began, n.at);
    const bool is_harmless =
        fault == nullptr || (e.lock.has_watchdog && !e.lock.is_session_bound &&
                             (!is_released || fault->what != disruption::reset));
    const bool is_serious = std::ranges::any_of(e.h.faults, [&](const fault_record& f) {
      return f.hits(n.process) && f.began < n.at && f.ended > last->grant->began &&
             can_end_hold(e.lock, f);
    });
    if (!is_harmless || is_serious) continue;
    if (e.lock.has_watchdog && !is_released && may_be_blocked(e, *last, n.at)) {
      found.violations.push_back(
          {.broken = rule::stall,
           .finding = "a client that stalls between two requests blocks the holder's renewals",
           .detail = "loses its lock, although nothing has disturbed it",
           .client = told,
           .at = n.at,
           .clue = stalled_call});
      continue;
    }
    found.violations.push_back(
        {rule::false_loss,
         is_released        ? "the library reports the loss of a lock that was released normally"
         : fault != nullptr ? "the watchdog gives the lock up after one failed renewal"
                            : "the library reports the loss of a lock that nothing has disturbed",
         "is told of a loss, " + in_milliseconds(n.at - last->since()) + " after its grant", told,
         n.at});
  }
}

void check_conventions(const evidence& e, judgement& found) {
  if (!e.lock.follows_conventions) return;
  const holds_by_owner all = by_owner(e);
  std::vector<std::uint32_t> unsure;  // clients that may have to settle a call
  for (const call_record& c : e.h.calls) {
    const hold* const held = hold_before(all, c);
    const bool is_lapsed = c.what != operation::release && held != nullptr &&
                           held->given_up_at >= c.began && !held->is_certain_at(c.ended);
    if (c.failed() || is_lapsed) unsure.push_back(c.client);
    if (fault_before_end(e.h, c) != nullptr || std::ranges::count(unsure, c.client) > 0) continue;
    if (const char* const finding = broken_convention(e, c, held); finding != nullptr) {
      found.violations.push_back({rule::convention, finding, finding, c.client, c.ended});
    }
  }
}

}  // namespace lockmark::audit
