// Judges the errors that calls throw, and the crash of a client.
//
// A programming error is always a violation, unless the caller misused the lock. Any other error
// needs an explanation: a fault, a lock that was lost, or a timeout that ended during a request.
#include <fmt/format.h>

#include <algorithm>

#include "harness/base/strings.hpp"
#include "studies/audit/model/exceptions.hpp"
#include "studies/audit/model/rules.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

// A call that fails sooner has not been waiting for anything.
constexpr duration prompt_failure = 200ms;
// A shorter timeout can pass before the first request.
constexpr duration usable_timeout = 10ms;

bool error_mentions(const call_record& c, std::initializer_list<std::string_view> words) {
  const std::string text = lower_case(c.error);
  return std::ranges::any_of(words, [&text](auto word) { return text.contains(word); });
}

// Whether the caller has completed a release between `from` and the call.
bool has_released_since(const evidence& e, const call_record& c, time_point from) {
  return std::ranges::any_of(e.h.calls, [&](const call_record& other) {
    return other.what == operation::release && other.client == c.client && other.key == c.key &&
           other.began >= from && other.began < c.began && other.is_definite();
  });
}

// The caller knows that it should not make this call: it releases or renews a lock that it has
// released, or acquires one that it has not released.
bool is_misuse(const evidence& e, const call_record& c, const hold* held) {
  if (c.what != operation::acquire)
    return held == nullptr || has_released_since(e, c, held->given_up_at);
  if (held == nullptr) return false;
  if (held->is_certain_at(c.began)) return !e.lock.is_reentrant;
  return !has_released_since(e, c, held->since());
}

// Libraries throw if a client releases a lock that it has lost. They may also reject a timeout that
// is too short to use.
bool may_be_rejected(const call_record& c, const hold* held) {
  if (c.what != operation::acquire) return held == nullptr || held->certain_until < c.began;
  return c.is_try() ? c.error.empty() : c.wait < usable_timeout;
}

// An error reply or a cancellation breaks no connection. It is over once the caller has acquired
// and released the lock again. After other faults, a pool can have more broken connections.
bool has_recovered_from(const evidence& e, const fault_record& f, const call_record& c) {
  if (f.what != disruption::error && f.what != disruption::cancel) return false;
  return std::ranges::any_of(e.holds, [&](const hold& held) {
    return held.grant->client == c.client && held.grant->began > f.ended &&
           has_released_since(e, c, held.given_up_at);
  });
}

// The delay before a fault strikes, while the proxy holds the message back.
bool is_brief_delay(const fault_record& f) {
  return f.what == disruption::delay && f.ended < f.began + prompt_failure;
}

// Another client that stalls in a transaction can keep the call waiting until it times out. Only an
// error reply, or a server that was lost, causes a transaction conflict.
bool is_explained_by_fault(const evidence& e, const call_record& c) {
  const bool may_have_waited = c.error.empty() || c.ended - c.began >= prompt_failure;
  const bool is_conflict = is_transaction_conflict(c.error);
  return std::ranges::any_of(e.h.faults, [&](const fault_record& f) {
    if (f.began >= c.ended) return false;
    const bool is_during_call = f.ended > c.began;
    if (!f.hits(c.process)) return is_during_call && f.what != disruption::exit && may_have_waited;
    if (is_during_call || c.error.empty()) return true;
    // A watchdog may keep the error of a renewal for the next call.
    if (is_conflict && !(e.lock.has_watchdog && f.what == disruption::error)) return false;
    return !is_brief_delay(f) && !has_recovered_from(e, f, c);
  });
}

// A timeout that ends during a request leaves the outcome unknown, so an error is the true result.
bool is_cut_off_by_timeout(const evidence& e, const call_record& c) {
  return c.what == operation::acquire && e.lock.has_timeout && !c.is_try() &&
         c.ended - c.began >= c.wait * 9 / 10 && !is_transaction_conflict(c.error);
}

// A library whose acquire otherwise works may pass on the error at its timeout.
bool is_like_refusal(const evidence& e, const call_record& c) {
  if (c.what != operation::acquire || e.lock.follows_conventions) return false;
  if (!c.error.empty() && !is_cut_off_by_timeout(e, c)) return false;
  return std::ranges::any_of(e.h.calls, [&c](const call_record& other) {
    return other.client == c.client && other.was_kept_out();
  });
}

violation unexplained_error(const call_record& c) {
  const duration took = c.ended - c.began;
  violation v{
      rule::error,
      fmt::format("{} throws without any fault: {}", name_of(c.what), error_line_of(c.error)),
      fmt::format("gets an exception after {}, although nothing has disturbed the call",
                  in_milliseconds(took)),
      c.client,
      c.ended,
      &c};
  v.is_immediate = took < std::min(prompt_failure, c.wait / 2);
  v.may_be_slowness =
      took >= prompt_failure && error_mentions(c, {"timeout", "timed out", "deadline"});
  // The server has undone the call, so the case can go on.
  v.is_conclusive = v.is_transient = is_transaction_conflict(c.error);
  return v;
}

violation programming_error(const call_record& c) {
  return {.broken = rule::error,
          .finding = fmt::format("{} fails with a programming error: {}", name_of(c.what),
                                 error_line_of(c.error)),
          .detail = "gets an error that no fault excuses; adapter.log has its stack trace",
          .client = c.client,
          .at = c.ended,
          .culprit = &c,
          .is_conclusive = true};
}

// The call in which a process ends may only lose its connection, so that the next one finds out.
bool has_just_waited(const evidence& e, const call_record& crashed) {
  const call_record* before = &crashed;
  for (const call_record& c : e.h.calls) {
    if (c.process == crashed.process && c.what == operation::acquire && &c < &crashed) before = &c;
  }
  return std::ranges::any_of(e.holds, [&](const hold& held) {
    const auto waits_for_it = [&held](const call_record& c) {
      return c.what == operation::acquire && c.key == held.grant->key &&
             c.client != held.grant->client && held.since() < c.ended && held.given_up_at > c.began;
    };
    return waits_for_it(crashed) || waits_for_it(*before);
  });
}

violation crash_of(const evidence& e, const call_record& c) {
  violation v{rule::recovery, "the client's process crashes after a fault", c.error, c.client,
              e.h.now};
  const bool follows_fault = fault_before_end(e.h, c) != nullptr;
  if (e.lock.crashes_without_fault || (!follows_fault && !e.h.former_victims.contains(c.process))) {
    v.finding =
        has_just_waited(e, c) ? "a waiter ends its process without any fault" : fault_free_crash;
    v.clue = fault_free_crash;
  } else if (!follows_fault) {
    v.detail.insert(
        0, "its fault was in an earlier case, so this case alone will not repeat the crash\n");
  }
  return v;
}

// Each kind of error is one violation, however often it occurs.
void add_error(const evidence& e, violation v, std::string_view text, judgement& found) {
  error_count& seen = found.errors[cause_of(e.h, v)];
  if (seen.times++ > 0) return;
  seen = {v.finding, 1, v.broken, kind_of_error(text)};
  found.violations.push_back(std::move(v));
}

}  // namespace

void judge_error(const evidence& e, const call_record& c, const hold* held, judgement& found) {
  if (is_misuse(e, c, held)) return;
  if (is_programming_error(c.error) || (is_panic(c.error) && !may_be_rejected(c, held)))
    return add_error(e, programming_error(c), c.error, found);
  if (is_explained_by_fault(e, c)) return;
  if (c.what == operation::acquire && !c.is_try() && c.wait < usable_timeout && !c.error.empty()) {
    found.note = fmt::format("with a timeout of {}, acquire throws: {}", in_milliseconds(c.wait),
                             error_line_of(c.error));
    found.note_about = note_topic::short_timeout;
  }
  if (is_like_refusal(e, c) || may_be_rejected(c, held)) return;
  const bool may_be_earlier_fault =
      e.h.former_victims.contains(c.process) && !is_transaction_conflict(c.error);
  if (!c.error.empty() && is_cut_off_by_timeout(e, c)) {
    found.doubt = unexplained_error(c).finding +
                  "; if this reports the timeout, the adapter must return a refusal instead";
  } else if (!c.error.empty() && !may_be_earlier_fault) {
    add_error(e, unexplained_error(c), c.error, found);
  } else if (found.doubt.empty()) {
    found.doubt = c.error.empty() ? std::string(name_of(c.what)) + " fails without any fault"
                                  : unexplained_error(c).finding;
  }
}

// A client may stop on purpose when it can have lost a lock.
void check_crashes(const evidence& e, judgement& found) {
  const auto crashed = std::ranges::find_if(e.h.calls, &call_record::has_crashed);
  if (crashed == e.h.calls.end()) return;
  // The helper has ended the process because of an error that is reported already.
  const auto is_last_error = [&crashed](const violation& v) {
    return v.is_conclusive && !v.is_transient && v.culprit->process == crashed->process;
  };
  if (std::ranges::any_of(found.violations, is_last_error)) return;
  const bool may_have_lost_lock = std::ranges::any_of(e.holds, [&](const hold& held) {
    return held.grant->process == crashed->process && held.exposed_by != nullptr &&
           held.certain_until < held.given_up_at;
  });
  const std::string_view error = uncaught_error_in(crashed->error);
  if (may_have_lost_lock && error.empty()) return;
  violation v = crash_of(e, *crashed);
  if (error.empty()) return found.violations.push_back(std::move(v));
  v.is_conclusive = true;
  v.witness = &*crashed;
  v.finding += fmt::format(": {}", error);
  add_error(e, std::move(v), error, found);
}

}  // namespace lockmark::audit
