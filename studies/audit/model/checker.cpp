#include "studies/audit/model/checker.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "studies/audit/model/exceptions.hpp"
#include "studies/audit/model/rules.hpp"

namespace lockmark::audit {
namespace {

void apply_safety_rules(const evidence& e, judgement& found) {
  check_exclusion(e, found);
  check_tokens(e, found);
  check_results(e, found);
  check_notices(e, found);
}

// Names the last request of the call that reached the server by then. On a slow network, a call
// can give up while its first request is still on the way.
std::string leftover_cause(const history& h, const call_record& c, time_point by) {
  const std::string cause = fmt::format("{}: {}", name_of(rule::leftover), name_of(c.what));
  const fault_record* const fault = fault_during(h, c);
  const bool is_slow = fault != nullptr && fault->what == disruption::latency;
  std::string last;
  for (const request_record& r : h.requests) {
    const bool is_part =
        r.process == c.process && r.at > c.began && (r.at < by || (is_slow && last.empty()));
    if (is_part && (r.key == c.key || (!r.key && last.empty()))) last = r.name;
  }
  return last.empty() ? cause : fmt::format("{} ends with {}", cause, last);
}

bool is_grant_to_dead_client(const history& h, const call_record* c) {
  if (c == nullptr || c->what != operation::acquire || !c->succeeded()) return false;
  const fault_record* const fault = fault_between(h, c->process, c->began, h.now);
  return fault != nullptr && fault->what == disruption::exit;
}

// A transaction conflict can strike any case, and must not hide what that case is about.
judgement by_severity(judgement found) {
  std::ranges::stable_sort(found.violations, {}, [](const violation& v) {
    const bool is_incidental = v.broken == rule::error && v.is_transient;
    return std::tuple{is_incidental, v.broken, v.is_transient, !v.is_conclusive};
  });
  return found;
}

}  // namespace

std::string in_milliseconds(duration d) {
  return fmt::format("{} ms", d / std::chrono::milliseconds{1});
}

std::size_t judgement::count(rule r) const {
  return static_cast<std::size_t>(std::ranges::count(violations, r, &violation::broken));
}

bool judgement::ends_case() const {
  return std::ranges::any_of(violations, [](const violation& v) {
    const bool is_untrue_result = v.broken == rule::release || v.broken == rule::validity ||
                                  v.broken == rule::tokens || v.broken == rule::false_loss ||
                                  v.broken == rule::early_refusal;
    return !is_untrue_result && !v.is_transient;
  });
}

judgement check_safety(const lock_contract& lock, const history& h) {
  judgement found;
  const evidence e{lock, h, holds_in(lock, h)};
  apply_safety_rules(e, found);
  if (lock.is_under_load) check_crashes(e, found);
  if (lock.is_under_load && !lock.follows_conventions) check_early_refusals(e, found);
  return by_severity(std::move(found));
}

judgement check_history(const lock_contract& lock, const history& h) {
  const evidence e{lock, h, holds_in(lock, h)};
  judgement found;
  apply_safety_rules(e, found);
  check_crashes(e, found);
  check_timeouts(e, found);
  check_early_refusals(e, found);
  note_overrun(e, found);
  check_order(e, found);
  check_watchdog(e, found);
  check_leaks(e, found);
  check_conventions(e, found);
  check_waiters(e, found);
  if (lock.compares_keys) blame_other_key(e, found);
  return by_severity(std::move(found));
}

// Different faults that stop an operation at the same request expose the same bug.
std::string cause_of(const history& h, const violation& v) {
  if (v.crosses_keys) return std::string(crossed_keys);
  if (v.is_unexplained_overlap) return "exclusion: two clients hold the lock at the same time";
  if (v.broken == rule::recovery && v.is_conclusive)
    return "recovery: crash with " + kind_of_error(uncaught_error_in(v.witness->error));
  if (v.culprit == nullptr) return fmt::format("{}: {}", name_of(v.broken), v.finding);
  const call_record& c = *v.culprit;
  std::string cause = fmt::format("{}: {}", name_of(v.broken), name_of(c.what));
  if (v.broken == rule::error) return cause + " throws " + kind_of_error(c.error);
  if (v.broken != rule::leftover || (fault_during(h, c) == nullptr && !c.was_kept_out()))
    return cause;
  return leftover_cause(h, c, c.ended);
}

std::string_view symptom_of(const history& h, const violation& v) {
  if (v.broken == rule::recovery && std::ranges::any_of(h.calls, &call_record::has_crashed))
    return "crash";
  switch (v.broken) {
    case rule::harm:
    case rule::exclusion:
    case rule::renewal: return "a hold ends early";
    case rule::leftover:
    case rule::stall:
    case rule::recovery:
    case rule::wake_up: return "a client is kept out";
    default: return name_of(v.broken);
  }
}

std::vector<std::string> clues_to(const history& h, const judgement& found) {
  const violation& worst = found.violations.front();
  std::vector<std::string> clues{cause_of(h, worst)};
  // Each kind of error is a finding of its own, so that the summary names it.
  if (worst.broken == rule::error) return clues;
  if (!worst.clue.empty()) clues.push_back(worst.clue);
  // A stall and a crash after the same request leave the same state on the server.
  if (worst.broken == rule::stall && worst.witness != nullptr) {
    clues.push_back("stopped, " + leftover_cause(h, *worst.witness, worst.at));
  } else if (worst.culprit != nullptr && worst.culprit->got == reply::none) {
    clues.push_back("stopped, " + clues.front());
  } else if (worst.broken == rule::leftover && is_grant_to_dead_client(h, worst.culprit)) {
    clues.push_back("stopped, " + leftover_cause(h, *worst.culprit, worst.culprit->ended));
  }
  if (worst.culprit == nullptr) return clues;
  if (worst.culprit->got == reply::cancelled) return {clues.front(), worst.finding};
  for (const violation& v : found.violations) {
    if (&v != &worst && v.culprit == worst.culprit && v.broken != rule::error)
      clues.push_back(cause_of(h, v));
  }
  const auto fault = std::ranges::find_if(h.faults, [&c = *worst.culprit](const fault_record& f) {
    return f.hits(c.process) && f.began > c.began && f.began < c.ended;
  });
  // With a second fault, it is unknown which of them mattered.
  if (fault == h.faults.end() ||
      std::ranges::count(h.faults, disruption::delay, &fault_record::what) != 1)
    return clues;
  const auto struck = std::find_if(
      h.requests.rbegin(), h.requests.rend(),
      [&](const request_record& r) { return r.process == fault->process && r.at < fault->began; });
  if (struck != h.requests.rend()) {
    clues.push_back(fmt::format("{}: {} at {}", name_of(worst.broken), name_of(worst.culprit->what),
                                struck->name));
  }
  return clues;
}

std::string_view without_fault(std::string_view finding) {
  if (finding == acquire_counts_twice) return release_leaves_lock;
  const bool is_idle =
      finding == idle_watchdog_after_fault || finding == idle_watchdog_after_nested_hold ||
      finding == idle_watchdog_on_slow_network || finding == idle_watchdog_after_failure;
  return is_idle ? idle_watchdog : finding;
}

}  // namespace lockmark::audit
