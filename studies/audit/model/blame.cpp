// Explains why a client did not get a free lock, and names the call that probably caused it.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "studies/audit/model/rules.hpp"

namespace lockmark::audit {
namespace {

constexpr const char* no_lock_after_fault = "after a fault, the client cannot acquire a free lock";
constexpr const char* stuck_waiter =
    "after a release, neither the waiter nor a new client gets the lock";

// Whether every lease that the releasing client was given had already ended.
bool comes_after_expiry(const evidence& e, const call_record& release) {
  if (!e.lock.has_fixed_lease()) return false;
  return std::ranges::none_of(e.h.calls, [&](const call_record& c) {
    return c.client == release.client && c.key == release.key && c.what != operation::release &&
           !c.was_kept_out() && c.began < release.began &&
           later_by(c.ended, c.lease) > release.began;
  });
}

// Whether a request of the call got the reply that ends a grant, and a like request got another.
bool has_taken_part(const history& h, const call_record& refused) {
  const auto granted = std::ranges::find_if(h.calls, [&h](const call_record& c) {
    return c.what == operation::acquire && c.succeeded() && !requests_of(h, c).empty();
  });
  if (granted == h.calls.end()) return false;
  const request_record& taking = *requests_of(h, *granted).back();
  std::set<std::string> replies;
  for (const request_record* r : requests_of(h, refused)) {
    if (r->name == taking.name && r->answered != never) replies.insert(r->reply_kind);
  }
  return replies.size() > 1 && replies.contains(taking.reply_kind);
}

// If refused acquires keep parts of the lock, they outlast whatever call first divided it. A lock
// on independent servers takes parts in every attempt, so its replies show nothing.
const call_record* blamed_for(const evidence& e, const call_record* suspect, time_point at) {
  if (suspect == nullptr || !e.lock.has_fixed_lease() || e.lock.is_replicated) return suspect;
  for (const call_record& c : e.h.calls) {
    const bool is_recent =
        c.key == suspect->key && c.was_kept_out() && c.began < at && c.ended + c.lease > at;
    if (is_recent && c.ended > suspect->ended && has_taken_part(e.h, c)) return &c;
  }
  return suspect;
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
    if (c->got == reply::none) return "the lock stays taken if the caller dies here";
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
    if (fault != nullptr && is_overtaken(e, *fault, *c))
      return "the lock is still taken after a release that overlaps a renewal";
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

// Whether a lease from before `since` has run out between then and the grant. The grant then says
// nothing about the lock at that time.
bool may_have_expired(const evidence& e, const call_record& grant, time_point since) {
  return e.lock.has_lease() && std::ranges::any_of(e.h.calls, [&](const call_record& c) {
           const bool may_set_lease = c.key == grant.key && c.what != operation::release &&
                                      (!c.was_kept_out() || fault_during(e.h, c) != nullptr);
           return may_set_lease && c.ended < since && c.ended + c.lease > since &&
                  c.began + c.lease < grant.ended;
         });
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
           c.began < due && c.got != reply::not_owner && !comes_after_expiry(e, c);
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

template <class Predicate>
const call_record* last_call_before(const history& h, time_point t, Predicate is_wanted) {
  const call_record* last = nullptr;
  for (const call_record& c : h.calls) {
    if (c.began < t && is_wanted(c)) last = &c;
  }
  return last;
}

// The last call which showed that the key worked in the way in which it has now failed.
const call_record* control_for(const evidence& e, const violation& v, const call_record& failed) {
  const auto is_control = [&](const call_record& c) {
    const bool was_right = v.is_proof ? c.was_kept_out() : c.succeeded();
    return c.what == failed.what && c.key == failed.key && c.client == failed.client && was_right;
  };
  return last_call_before(e.h, failed.began, is_control);
}

}  // namespace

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
                                                     c.ended - c.began < due - free_since &&
                                                     !may_have_expired(e, c, due);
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
    v.culprit = blamed_for(e, fault_during(e.h, *p.first) != nullptr ? p.first : touched, due);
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
  v.culprit = was_disturbed ? blamed_for(e, touched, v.witness->began) : nullptr;
  v.finding =
      was_disturbed ? leftover_of(e, v.culprit) : "acquire is refused although the lock is free";
  return v;
}

// Traces a violation on one key back to a call on another key. The case first shows that a step
// works, then uses another key, and then repeats the step. If only the repetition fails, the other
// key is the cause.
void blame_other_key(const evidence& e, judgement& found) {
  for (violation& v : found.violations) {
    const bool is_blocked = v.broken == rule::leftover && !v.is_transient;
    if (!is_blocked && !v.is_proof && v.broken != rule::release) continue;
    const call_record* const failed =
        last_call_before(e.h, v.at, [&v](const call_record& c) { return c.client == v.client; });
    const call_record* const control = failed == nullptr ? nullptr : control_for(e, v, *failed);
    if (control == nullptr) continue;
    const call_record* const crossing = last_call_before(e.h, v.at, [&](const call_record& c) {
      return c.key != failed->key && c.began > control->ended &&
             (!is_blocked || c.what == operation::acquire);
    });
    if (crossing == nullptr) continue;
    v.culprit = crossing;
    v.crosses_keys = true;
    v.finding = fmt::format("{}: {}", crossed_keys,
                            is_blocked ? "a free lock is refused" : "a held lock is lost");
  }
}

}  // namespace lockmark::audit
