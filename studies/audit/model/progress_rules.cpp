// A free lock is granted, waiters are served, and calls return in time.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "studies/audit/model/outlook.hpp"
#include "studies/audit/model/rules.hpp"

namespace lockmark::audit {
namespace {

constexpr duration longest_retry_pause = std::chrono::milliseconds{250};
// A call that sent a request this recently, and got an answer, is polling rather than stuck.
constexpr duration recent_request = 4 * longest_retry_pause;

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

}  // namespace

void check_waiters(const evidence& e, judgement& found) {
  const std::vector<claim> claims = claims_in(e.lock, e.h);
  for (const pursuit& p : pursuits_in(e)) {
    const call_record& last = *p.last;
    judge_blocking(e, claims, p, found);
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
    found.note_about = note_topic::overrun;
    found.note = fmt::format(
        "acquire overruns its timeout after its connection breaks: it took {} instead of {}",
        in_milliseconds(took), in_milliseconds(c.wait));
    return;
  }
}

void check_timeouts(const evidence& e, judgement& found) {
  for (const call_record& c : e.h.calls) {
    const bool is_acquire = c.what == operation::acquire;
    const fault_record* const fault = fault_during(e.h, c);
    time_point due = due_at(e.lock, e.h, c);
    const bool is_cancelled = fault != nullptr && cancels(e.lock, e.h, *fault, c);
    if (is_cancelled && is_acquire && e.h.faults.size() == 1) due = fault->ended + e.lock.tolerance;
    if (std::min(c.ended, e.h.now) > due) {
      // An earlier fault does not explain a call that the server is still answering.
      const bool is_polling = std::ranges::any_of(requests_of(e.h, c), [due](const auto* r) {
        return r->answered != never && r->at > due - recent_request;
      });
      const bool is_disturbed =
          fault != nullptr || (fault_before_end(e.h, c) != nullptr && !is_polling);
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
    const bool has_given_up =
        e.lock.should_wait ? c.was_kept_out() : e.lock.waits && c.got == reply::timed_out;
    if (has_given_up && c.ended - c.began < c.wait - slack && fault_before_end(e.h, c) == nullptr) {
      found.violations.push_back(
          {rule::early_refusal,
           e.lock.should_wait ? "acquire tries only once, although the adapter declares that it "
                                "waits (\"server-side wait\")"
                              : "acquire gives up before its timeout",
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
