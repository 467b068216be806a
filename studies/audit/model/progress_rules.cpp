// A free lock is granted, waiters are served, and calls return in time.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "studies/audit/model/outlook.hpp"
#include "studies/audit/model/rules.hpp"

namespace lockmark::audit {
namespace {

constexpr duration longest_retry_pause = std::chrono::milliseconds{250};
constexpr const char* no_lock_after_fault = "after a fault, the client cannot acquire a free lock";
constexpr const char* instant_refusal = "acquire is refused at once";
constexpr const char* stuck_waiter =
    "after a release, neither the waiter nor a new client gets the lock";

// One client's uninterrupted attempts to acquire one key.
struct pursuit {
  const call_record* first;
  const call_record* last;
};

std::vector<pursuit> pursuits_in(const evidence& e) {
  std::vector<pursuit> all;
  std::map<std::uint32_t, std::size_t> latest;  // by client
  for (const call_record& c : e.h.calls) {
    if (c.what != operation::acquire) continue;
    const auto before = latest.find(c.client);
    if (before != latest.end()) {
      const call_record& last = *all[before->second].last;
      const bool is_repeat = last.key == c.key && !last.succeeded() &&
                             c.began <= later_by(last.ended, longest_retry_pause + c.wait / 4);
      const bool starts_over = e.lock.takes_over_by_waiting && last.was_kept_out();
      if (is_repeat && !starts_over && fault_during(e.h, last) == nullptr) {
        all[before->second].last = &c;
        continue;
      }
    }
    latest[c.client] = all.size();
    all.push_back({&c, &c});
  }
  return all;
}

// The latest call on the key that can have left the lock taken: a disturbed one if there is any.
const call_record* last_to_touch(const evidence& e, const pursuit& p, time_point before) {
  const call_record* last = nullptr;
  const call_record* disturbed = nullptr;
  for (const call_record& c : e.h.calls) {
    if (c.key != p.first->key || c.began > before || &c == p.first) continue;
    const bool is_disturbed = fault_affecting(e.h, c) != nullptr;
    if (is_disturbed && c.reached_library) {
      if (disturbed == nullptr || disturbed->client != c.client) disturbed = &c;
    } else if (c.what == operation::acquire && c.succeeded()) {
      disturbed = nullptr;
    }
    if (c.reached_library && !c.was_kept_out() && c.ended <= before) last = &c;
  }
  return disturbed != nullptr ? disturbed : last;
}

const char* leftover_of(const evidence& e, const call_record* c) {
  if (c == nullptr) {
    return e.holds.empty() ? "a free lock cannot be acquired"
                           : "holding one key blocks another key";
  }
  const fault_record* const fault = fault_between(e.h, c->process, c->began, e.h.now);
  const bool has_session = e.lock.is_session_bound;
  if (fault != nullptr && fault->what == disruption::exit) {
    if (c->got == reply::none) return "the lock never expires if the caller dies here";
    const bool has_other_watchdog =
        e.lock.has_watchdog && std::ranges::any_of(e.holds, [&](const hold& held) {
          return held.grant->key == c->key && held.given_up_at == never;
        });
    return has_other_watchdog ? "the lock outlasts its dead holder; a watchdog may be renewing a "
                                "lock that it has lost to another client"
                              : "the lock stays taken after its holder has died";
  }
  if (c->what == operation::release) {
    if (!c->is_definite()) return "a release that failed or was cancelled cannot be repeated";
    const bool follows_refusal = std::ranges::any_of(e.h.calls, [c](const call_record& other) {
      return other.key == c->key && other.was_kept_out() && other.ended < c->began;
    });
    if (follows_refusal && e.h.faults.empty()) {
      return "after a refused acquire and the holder's release, the lock stays taken";
    }
    return c->succeeded() ? release_leaves_lock
                          : "release reports that the lock was lost but leaves it taken";
  }
  if (c->what == operation::renew) return "after a renewal, the lock no longer expires";
  if (!c->succeeded() && !has_session && is_behind_holder(e.lock, e.holds, *c, c->ended)) {
    return "a waiter that has given up keeps other clients out of the free lock";
  }
  if (c->was_kept_out()) return "acquire reports failure but leaves the lock taken";
  if (c->succeeded()) {
    if (fault_during(e.h, *c) != nullptr) return acquire_counts_twice;
    if (c->is_shared && e.lock.permits != 0)
      return "a semaphore admits fewer holders than it has permits";
    return fault != nullptr ? "the lock stays taken while its holder is silent beyond the lease"
                            : "the lock stays taken after its lease";
  }
  if (c->got == reply::cancelled) {
    return has_session ? "a cancelled acquire blocks the lock for as long as its session lives"
                       : "a cancelled acquire leaves the lock held beyond its lease";
  }
  return has_session ? "a failed acquire blocks the lock for as long as its session lives"
                     : "a failed call leaves the lock held beyond its lease";
}

// A waiter that keeps asking would have got the lock if it had been free.
bool was_polling(const evidence& e, const call_record& c, time_point at) {
  return std::ranges::count_if(requests_of(e.h, c), [at](const request_record* r) {
           return r->at < at && r->at > at - std::chrono::seconds{1};
         }) > 4;
}

// Whether the client has sent no request since its connection broke during the call.
bool hangs_since_reset(const evidence& e, const call_record& c, time_point until) {
  const fault_record* const fault = fault_during(e.h, c);
  if (fault == nullptr || fault->what != disruption::reset) return false;
  return std::ranges::none_of(e.h.requests, [&](const request_record& r) {
    return r.process == c.process && r.at > fault->ended && r.at < until;
  });
}

// The history cannot tell whether the release or the waiter is to blame, unless a message was lost.
bool is_stuck_since_release(const evidence& e, const pursuit& p, const call_record* last_success,
                            time_point due) {
  const auto is_harmless = [](const fault_record& f) {
    return f.what == disruption::delay && f.ended < f.began + std::chrono::seconds{1};
  };
  return last_success != nullptr && last_success->what == operation::release &&
         p.first->began < last_success->began && p.first->ended > due &&
         std::ranges::all_of(e.h.faults, is_harmless);
}

const char* missed_wake_up(const evidence& e, const pursuit& p, time_point due) {
  const fault_record* const fault = fault_before_end(e.h, *p.last);
  if (fault != nullptr && fault->what == disruption::reset) {
    return "after a broken connection, a waiter is not served although nobody holds the lock";
  }
  const bool follows_release = std::ranges::any_of(e.h.calls, [&](const call_record& c) {
    return c.what == operation::release && c.key == p.last->key && c.began > p.first->began &&
           c.began < due;
  });
  const bool was_ever_held = std::ranges::any_of(e.holds, [&](const hold& held) {
    return held.grant->key == p.last->key && held.since() < due;
  });
  if (!was_ever_held)
    return fault != nullptr ? no_lock_after_fault : "a free lock cannot be acquired";
  if (!follows_release) return "a waiter does not notice that an expired lock has become free";
  return fault != nullptr ? "a waiter misses a release at this point and sleeps on a free lock"
                          : "a waiter is not woken when the lock is released";
}

// `p` was not served by `due`, although a correct lock would have been free since `free_since`.
violation explain_wait(const evidence& e, const pursuit& p, time_point free_since, time_point due) {
  const call_record& last = *p.last;
  violation v{rule::leftover, "",
              "is still kept out, " + in_milliseconds(due - free_since) +
                  " after the lock should have become available",
              last.client, due};
  const auto is_for_key = [&last](const call_record& c) {
    return c.what == operation::acquire && c.key == last.key;
  };
  const bool was_free = std::ranges::any_of(e.h.calls,
                                            [&](const call_record& c) {
                                              return is_for_key(c) && c.succeeded() &&
                                                     c.ended >= due &&
                                                     c.ended - c.began < due - free_since;
                                            }) ||
                        (last.succeeded() && p.first == p.last && !was_polling(e, last, due));
  const auto waiters = std::ranges::count_if(e.h.calls, [&](const call_record& c) {
    return is_for_key(c) && c.began < free_since && c.ended > due;
  });
  const fault_record* const fault = fault_before_end(e.h, last);
  const call_record* const touched = last_to_touch(e, p, free_since);
  for (const call_record& c : e.h.calls) {
    if (c.key == last.key && c.succeeded() && c.began < free_since) v.witness = &c;
  }
  if (fault != nullptr && fault->ended < p.first->began &&
      (last.failed() || was_free || touched == nullptr)) {
    v.broken = rule::recovery;
    v.finding =
        last.failed() ? "the client does not work again after a fault" : no_lock_after_fault;
  } else if (was_free || hangs_since_reset(e, last, due)) {
    v.broken = rule::wake_up;
    v.finding = missed_wake_up(e, p, due);
  } else if (waiters > 1 && e.h.faults.empty()) {
    v.broken = rule::wake_up;
    v.finding = "waiters keep each other out of a lock that nobody holds";
    v.clue = stuck_waiter;
  } else if (is_stuck_since_release(e, p, v.witness, due)) {
    v.finding = v.clue = stuck_waiter;
    v.culprit = v.witness;
  } else {
    v.culprit = fault_during(e.h, *p.first) != nullptr ? p.first : touched;
    v.finding = leftover_of(e, v.culprit);
    const bool is_held = std::ranges::any_of(e.holds, [&](const hold& held) {
      return held.grant == v.culprit && held.is_certain_at(due);
    });
    if (is_held && v.culprit->client == last.client) {
      v.finding = "the holder cannot acquire the lock again, although it is declared reentrant";
    } else if (is_held && e.lock.permits == 0) {
      v.finding = "readers exclude each other, although the lock declares a shared mode";
    }
  }
  return v;
}

violation explain_refusal(const evidence& e, violation v) {
  const call_record* const touched = last_to_touch(e, {v.witness, v.witness}, v.witness->began);
  const bool was_disturbed = touched != nullptr && fault_during(e.h, *touched) != nullptr;
  if (v.is_immediate && !was_disturbed) v.clue = instant_refusal;
  v.culprit = was_disturbed ? touched : nullptr;
  v.finding =
      was_disturbed ? leftover_of(e, touched) : "acquire is refused although the lock is free";
  return v;
}

// A waiter whose own grant got lost waits for its own lease.
bool may_block_itself(const evidence& e, const call_record& c) {
  const bool has_lost_traffic = std::ranges::any_of(e.h.faults, [&c](const fault_record& f) {
    return f.hits(c.process) && f.began < c.ended && f.ended > c.began &&
           (f.what != disruption::delay || f.ended - f.began > std::chrono::seconds{1});
  });
  return has_lost_traffic && e.lock.has_lease() && !c.was_kept_out() &&
         (!c.succeeded() || c.ended - c.began >= c.lease);
}

// One cancellation ends one call.
void check_cancelled_neighbors(const evidence& e, judgement& found) {
  if (!e.lock.waits || e.h.faults.size() != 1) return;
  const fault_record& f = e.h.faults.front();
  if (f.what != disruption::cancel) return;
  const call_record* first = nullptr;
  for (const call_record& c : e.h.calls) {
    if (!f.hits(c.process) || c.began > f.began || c.ended < f.began) continue;
    const bool is_early =
        c.got == reply::timed_out && c.ended - c.began < c.wait / 2 - std::chrono::seconds{1};
    if (!is_early && c.got != reply::cancelled) continue;
    if (std::exchange(first, &c) == nullptr) continue;
    found.violations.push_back(
        {rule::early_refusal, "a cancellation also ends another thread's acquire",
         "is the second to give up after one cancellation", c.client, c.ended});
  }
}

void note_blocking_limit(const evidence& e, const std::vector<claim>& claims, const pursuit& p,
                         judgement& found) {
  const call_record& last = *p.last;
  if (last.succeeded() || last.failed() || fault_during(e.h, last) != nullptr) return;
  const time_point at = std::min(last.ended, e.h.now);
  const auto is_there = [&](const hold& held) {
    return held.grant->key == last.key && held.is_certain_at(last.began) && !held.grant->is_shared;
  };
  if (std::ranges::any_of(e.holds, is_there)) return;
  for (const claim& c : claims) {
    if (c.origin->key != last.key || c.limit == nullptr || c.from > at || c.until < at) continue;
    const bool is_lasting =
        !c.is_in_call || c.until > e.h.now || at - p.first->began >= e.lock.tolerance;
    if (is_lasting) found.limits.emplace_back(c.limit);
  }
}

}  // namespace

void check_waiters(const evidence& e, judgement& found) {
  const std::vector<claim> claims = claims_in(e.lock, e.h);
  for (const pursuit& p : pursuits_in(e)) {
    const call_record& last = *p.last;
    note_blocking_limit(e, claims, p, found);
    time_point ended = std::min(last.ended, e.h.now);
    // A disturbed call that outlasts its timeout is no longer waiting. check_timeouts judges it.
    if (e.lock.has_timeout && fault_during(e.h, last) != nullptr && p.first == p.last) {
      ended = std::min(ended, last.began + last.wait + e.lock.tolerance);
    }
    if (ended - p.first->began < e.lock.tolerance || may_have_stopped(e.lock, e.h, last)) continue;
    if (may_block_itself(e, last)) continue;
    if (last.failed() && fault_before_end(e.h, last) == nullptr) continue;
    const duration allowed = allowance_for(e.lock, e.h, claims, last);
    for (const stretch& free : free_stretches(e.lock, e.h, claims, *p.first, p.first->began)) {
      if (free.from + allowed > std::min(free.until, ended)) continue;
      found.violations.push_back(explain_wait(e, p, free.from, free.from + allowed));
      break;
    }
  }
  if (!found.violations.empty()) return;
  if (const auto refused = find_wrong_refusal(e, claims); refused) {
    found.violations.push_back(explain_refusal(e, *refused));
  }
}

// Many libraries leave reconnecting to a layer that does not know the timeout.
void note_overrun(const evidence& e, judgement& found) {
  if (!e.lock.has_timeout) return;
  for (const call_record& c : e.h.calls) {
    const fault_record* const fault = fault_during(e.h, c);
    if (c.what != operation::acquire || fault == nullptr) continue;
    if (fault->what != disruption::outage && fault->what != disruption::reset) continue;
    const duration took = std::min(c.ended, e.h.now) - c.began;
    if (took < std::max(c.wait, fault->began - c.began) + e.lock.tolerance) continue;
    found.note = fmt::format(
        "acquire overruns its timeout after its connection breaks: it took {} instead of {}",
        in_milliseconds(took), in_milliseconds(c.wait));
    return;
  }
}

void check_timeouts(const evidence& e, judgement& found) {
  for (const call_record& c : e.h.calls) {
    const bool is_disturbed = fault_before_end(e.h, c) != nullptr;
    const bool is_acquire = c.what == operation::acquire;
    const fault_record* const fault = fault_during(e.h, c);
    time_point due = due_at(e.lock, e.h, c);
    const bool is_cancelled = fault != nullptr && cancels(e.lock, e.h, *fault, c);
    if (is_cancelled && is_acquire && e.h.faults.size() == 1) due = fault->ended + e.lock.tolerance;
    if (std::min(c.ended, e.h.now) > due) {
      const char* const finding =
          is_cancelled && is_acquire ? "a cancelled acquire keeps waiting"
          : is_disturbed ? "the call never returns, although the server is reachable again"
          : is_acquire   ? "acquire ignores its timeout and keeps waiting"
                         : "a release or renewal does not return";
      found.violations.push_back({rule::timeout, finding,
                                  fmt::format("{} has not returned after {}", name_of(c.what),
                                              in_milliseconds(due - c.began)),
                                  c.client, due});
    }
  }
}

void check_early_refusals(const evidence& e, judgement& found) {
  check_cancelled_neighbors(e, found);
  for (const call_record& c : e.h.calls) {
    // Libraries round a timeout to seconds, or give up one retry interval before it.
    const duration slack = e.lock.follows_conventions
                               ? duration{}
                               : std::max<duration>(std::chrono::seconds{1}, c.wait / 4);
    const bool is_early = c.got == reply::timed_out && c.ended - c.began < c.wait - slack;
    if (is_early && e.lock.waits && fault_before_end(e.h, c) == nullptr) {
      found.violations.push_back(
          {rule::early_refusal, "acquire gives up before its timeout",
           fmt::format("is refused after {} of a timeout of {}", in_milliseconds(c.ended - c.began),
                       in_milliseconds(c.wait)),
           c.client, c.ended});
      if (c.ended - c.began < longest_retry_pause) found.violations.back().clue = instant_refusal;
    }
  }
}

void check_order(const evidence& e, judgement& found) {
  if (!e.lock.is_fair || !e.lock.waits || !e.h.faults.empty()) return;
  for (const hold& served : e.holds) {
    for (const hold& passed_over : e.holds) {
      const call_record& first = *passed_over.grant;
      const call_record& second = *served.grant;
      const bool compete = first.key == second.key && first.what == operation::acquire &&
                           second.what == operation::acquire &&
                           first.is_shared == second.is_shared &&
                           (!first.is_shared || e.lock.permits != 0);
      if (!compete || first.began + e.lock.arrival_gap > second.began) continue;
      if (first.ended < served.certain_until) continue;
      found.violations.push_back(
          {rule::order, "a fair lock does not serve its waiters in the order of their arrival",
           "is served before a client that arrived " + in_milliseconds(second.began - first.began) +
               " earlier",
           second.client, second.ended});
      return;
    }
  }
}

}  // namespace lockmark::audit
