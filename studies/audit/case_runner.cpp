#include "studies/audit/case_runner.hpp"

#include <algorithm>
#include <map>
#include <tuple>

#include "harness/base/lists.hpp"
#include "studies/audit/generated/generator.hpp"
#include "studies/audit/generated/sequence_id.hpp"

namespace lockmark::audit {
namespace {

constexpr std::uint32_t keys_per_case = 48;
// Each plays about ten sequences at a time.
constexpr std::size_t most_shrunk_failures = 3;
// A failure can depend on timing, so one good replay does not show that it is fixed.
constexpr std::uint32_t least_replays = 5;

stage::script script_for(sequence generated) {
  return [generated = std::move(generated)](stage& s) {
    return play_sequence(s, with_ending(s.about(), generated));
  };
}

// A trace that will be shown must be complete. In a shared process, only the keys tell the requests
// of different cases apart, and the calls of another case can be the cause of a failure.
bool needs_isolation(const subject& s, const case_entry& e, bool is_only_case) {
  if (s.hides_keys) return is_only_case || e.attempts.has_failed();
  return e.attempts.has_failed() && e.attempts.failure().is_fault_free;
}

// The scripted cases start first, in case the audit is stopped. Long cases start before short ones,
// which fill the gaps at the end. A generated sequence can have any length.
auto priority_of(const case_entry* e) {
  return std::tuple{e->which.is_scripted, e->which.takes, e->generated.has_value()};
}

bool may_be_chance(const case_entry& e, const attempt& last) {
  if (e.attempts.has_failed() || last.is == verdict::fail) return false;
  if (e.which.id.starts_with(sequence_prefix)) return e.plays < least_replays;
  // If a call hangs for a whole session timeout, the expiry may or may not remove what it has left.
  const bool has_hung =
      last.note_about == note_topic::overrun && !e.generated && e.which.takes != length::lengthy;
  if (has_hung) return e.plays < 3;
  // A fault can miss a recorded request once.
  return last.unmet_premise == premise::fault && !e.generated && e.plays < 2;
}

// `failures` keeps the attempts that break `broken`, by the sequence's id.
task<bool> breaks_rule(bench& on, sequence tried, std::string broken, time_point end,
                       std::map<std::string, attempt>& failures) {
  stage s(on, id_of(tried), on.about().hides_keys);
  attempt result = co_await s.play_in_lane(script_for(tried), end);
  if (result.is != verdict::fail || result.rules.front() != broken) co_return false;
  failures[id_of(tried)] = std::move(result);
  co_return true;
}

}  // namespace

task<void> attempt_on_own_run(loop& l, subject s, stage::script play, attempt& result) {
  bench own(l, std::move(s), keys_per_case, 1);
  co_await own.prepare();
  std::exception_ptr failure;
  try {
    stage on(own);
    result = co_await on.play(std::move(play));
  } catch (...) {
    failure = std::current_exception();
  }
  co_await own.close_sessions();
  if (failure) std::rethrow_exception(failure);
  const auto left = co_await own.wipe();
  if (left.empty()) co_return;
  result = {verdict::fail, "left on the server: " + joined(left)};
  result.rules = {std::string(name_of(rule::convention))};
}

case_entry generated_case(const subject& s, std::string id, sequence generated) {
  return {.which = {.id = std::move(id),
                    .title = description_of(generated),
                    .play = script_for(generated),
                    .skip_reason = reason_against(s, generated),
                    .takes = length::slow},
          .generated = generated};
}

void case_runner::add(case_entry added) {
  if (added.which.skip_reason.empty()) added.which.skip_reason = end_reason_;
  // If the audit is stopped while it records requests, the cases without them are unfinished.
  added.is_done = !added.can_run() && !(is_stopping() && added.which.skip_reason.empty());
  entries_.push_back(std::move(added));
}

task<void> case_runner::run(std::uint32_t lanes, std::function<bool(const audit_case&)> is_due,
                            std::function<std::optional<case_entry>()> more) {
  if (has_ended()) co_return;
  more_ = std::move(more);
  co_await run_once(lanes, is_due);
  more_ = nullptr;
  for (case_entry& e : entries_) {
    if (!is_due(e.which) || !e.attempts.is_stalled() || is_stopping()) continue;
    e.attempts.forget_stalls();
    e.is_done = false;
  }
  co_await run_once((lanes + 3) / 4, is_due);
}

void case_runner::skip_rest(const std::string& reason) {
  more_ = nullptr;
  std::erase_if(queue_, [](const case_entry* e) { return !e->has_started; });
  for (case_entry& e : entries_) {
    if (e.is_done || e.has_started) continue;
    e.which.skip_reason = reason;
    e.is_done = true;
  }
  if (!has_ended()) end_reason_ = reason;
}

task<void> case_runner::run_once(std::uint32_t lanes,
                                 std::function<bool(const audit_case&)> is_due) {
  for (case_entry& e : entries_) {
    if (e.is_done || !e.can_run() || !is_due(e.which)) continue;
    e.outstanding = 1;
    queue_.push_back(&e);
  }
  std::ranges::stable_sort(queue_, std::ranges::greater{}, priority_of);
  scope all{bench_.l()};
  for (std::uint32_t n = 0; n < lanes; ++n) all.spawn(run_lane());
  co_await all.join();
}

task<void> case_runner::run_lane() {
  while (!is_stopping()) {
    if (auto next = queue_.empty() && more_ ? more_() : std::nullopt; next) {
      add(std::move(*next));
      if (entries_.back().is_done) continue;
      entries_.back().outstanding = 1;
      queue_.push_back(&entries_.back());
    }
    if (queue_.empty()) {
      if (running_ == 0) break;
      co_await has_work_.wait_until(bench_.l().now() + std::chrono::seconds{1});
      continue;
    }
    case_entry& e = *queue_.front();
    queue_.pop_front();
    ++running_;
    std::exception_ptr failure;
    try {
      co_await run_attempt(e);
    } catch (...) {
      failure = std::current_exception();
      queue_.clear();
      more_ = nullptr;
    }
    --running_;
    has_work_.wake_all();
    if (failure) std::rethrow_exception(failure);
  }
}

task<void> case_runner::run_attempt(case_entry& e) {
  loop& l = bench_.l();
  const time_point began = l.now();
  e.has_started = true;
  const auto running = e.running_since.insert(began);
  attempt done;
  time_point playing_since = began;
  if (e.which.needs == isolation::own_run) {
    co_await attempt_on_own_run(l, bench_.about(), e.which.play, done);
  } else {
    stage on(bench_, e.which.id, needs_isolation(bench_.about(), e, entries_.size() == 1));
    done = co_await on.play(e.which.play);
    playing_since = std::max(began, on.joined_at());
    if (done.is == verdict::fail && !on.step_ends.empty())
      co_await check_blame(e, on.step_ends, done);
  }
  // The data of a client that was just replaced would expire during the next counts.
  const subject& about = bench_.about();
  if (e.which.needs == isolation::first && about.count_state && done.is > verdict::skip) {
    const time_point expired = l.now() + about.session_timeout + about.session_grace;
    while (l.now() < expired && !is_stopping())
      co_await l.sleep_for(std::chrono::milliseconds{100});
  }
  e.running_since.erase(running);
  e.took += l.now() - began;
  if (is_stopping() && done.is == verdict::inconclusive) co_return;
  if (std::ranges::count(done.rules, name_of(rule::watchdog)) > 0) bench_.limit_reuse();
  if (on_attempt) on_attempt(e, done);
  done.patterns.clear();
  // A long search would otherwise keep thousands of traces that nobody reads.
  if (more_ && e.generated && done.is <= verdict::skip) done.events.clear();
  ++e.plays;
  const bool deserves_another = may_be_chance(e, done);
  count_attempt(e, std::move(done), monitor_.has_stalled_since(playing_since));
  --e.outstanding;
  const std::uint32_t needed = std::max(e.attempts.attempts_needed(), deserves_another ? 1U : 0U);
  for (; e.outstanding < needed; ++e.outstanding) queue_.push_front(&e);
  e.is_done = e.outstanding == 0;
  if (on_progress) on_progress();
}

// The rules blame a fault for whatever follows it. A control repeats the steps without the fault.
// If it fails with the same symptom, the fault is not the cause, and the control's finding counts.
task<void> case_runner::check_blame(const case_entry& e, std::vector<duration> step_ends,
                                    attempt& failed) {
  if (failed.is_fault_free || needs_fault_.contains(failed.finding) || is_stopping()) co_return;
  stage on(bench_, e.which.id, needs_isolation(bench_.about(), e, entries_.size() == 1));
  on.control_step_ends = std::move(step_ends);
  attempt control = co_await on.play(e.which.play);
  if (control.is == verdict::fail && control.symptom == failed.symptom) {
    control.clues.append_range(failed.clues);  // they link it to other cases of the same bug
    failed = std::move(control);
  } else if (control.is != verdict::inconclusive) {
    needs_fault_.insert(failed.finding);
  }
}

void case_runner::count_attempt(case_entry& e, attempt done, bool during_stall) {
  if (!during_stall || done.is_proof) symptoms_.add(e.which.id, done, bench_.l().now());
  e.attempts.add(std::move(done), during_stall);
  if (!e.attempts.has_failed()) return;
  if (e.attempts.is_confirmed()) symptoms_.confirm(e.attempts.failure().cause);
  for (case_entry& other : entries_) {
    if (symptoms_.is_confirmed(other.attempts.failure().cause)) other.attempts.confirm_by_others();
  }
  if (!e.attempts.is_confirmed()) return;
  if (e.attempts.failure().cause == crossed_keys) {
    skip_rest("cases would disturb each other (see exclusion.key-isolation)");
  }
  if (!ends_audit) return;
  case_result failed{.id = e.which.id, .title = e.which.title, .shown = e.attempts.failure()};
  if (e.generated) failed.replay_id = id_of(*e.generated);
  if (ends_audit(failed)) skip_rest("the audit stopped at its first finding");
}

// The smallest sequence must fail once more, or its first failure may have been an accident.
task<void> case_runner::shrink_failure(case_entry& e, time_point end) {
  std::map<std::string, attempt> failures;
  const std::string broken = e.attempts.failure().rules.front();
  const std::function<task<bool>(sequence)> still_fails = [&](sequence tried) {
    return breaks_rule(bench_, std::move(tried), broken, end, failures);
  };
  const sequence whole = e.generated.value_or(sequence{});
  const sequence smallest = co_await shrink(bench_.l(), whole, still_fails, end);
  if (smallest == whole) co_return;
  const bool is_repeatable = co_await still_fails(smallest);
  if (!is_repeatable) co_return;
  e.generated = smallest;
  e.shrunk = failures.at(id_of(smallest));
}

task<void> case_runner::shrink_new_failures(duration within) {
  std::set<std::string> shown;
  for (const case_entry& e : entries_) {
    if (e.generated || !e.attempts.is_confirmed()) continue;
    shown.insert({e.attempts.failure().cause, e.attempts.failure().finding});
  }
  // The shortest sequence of each cause is the best start.
  std::multimap<std::size_t, case_entry*> by_size;
  for (case_entry& e : entries_) by_size.emplace(count_parts(e.generated.value_or(sequence{})), &e);
  scope shrinking{bench_.l()};
  for (const auto& sized : by_size) {
    case_entry& e = *sized.second;
    const bool is_replay = e.which.id.starts_with(sequence_prefix);
    if (!e.generated || is_replay || !e.attempts.is_confirmed() || is_stopping()) continue;
    if (shrinking.size() == most_shrunk_failures) break;
    if (shown.contains(e.attempts.failure().finding)) continue;
    if (!shown.insert(e.attempts.failure().cause).second) continue;
    shrinking.spawn(shrink_failure(e, bench_.l().now() + within));
  }
  co_await shrinking.join();
}

}  // namespace lockmark::audit
