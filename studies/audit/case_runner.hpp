// Runs cases in parallel lanes, and repeats those that fail.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "studies/audit/catalogue.hpp"
#include "studies/audit/stage/sequence.hpp"
#include "studies/audit/stage/stall_monitor.hpp"
#include "studies/audit/tally.hpp"

namespace lockmark::audit {

struct case_entry {
  audit_case which;
  std::optional<sequence> generated{};
  tally attempts{};
  std::uint32_t outstanding = 0;
  std::uint32_t plays = 0;
  duration took{};
  std::multiset<time_point> running_since{};  // the attempts in progress
  bool is_done = false;
  bool has_started = false;
  std::optional<attempt> shrunk{};  // a failure of `generated`, which is then the shrunk sequence

  bool can_run() const { return which.skip_reason.empty() && which.play != nullptr; }
};

class case_runner {
 public:
  case_runner(bench& on, const stall_monitor& monitor)
      : bench_(on), monitor_(monitor), has_work_(on.l()) {}

  void add(case_entry added);
  const std::deque<case_entry>& entries() const { return entries_; }

  // Runs the cases for which `is_due` is true. A lane without work asks `more` for another case.
  // Cases that stalls have left without a verdict then get another chance, in fewer lanes.
  task<void> run(std::uint32_t lanes, std::function<bool(const audit_case&)> is_due,
                 std::function<std::optional<case_entry>()> more = {});

  bool has_confirmed(const std::string& cause) const { return symptoms_.is_confirmed(cause); }
  // Skips the cases that have not started, and those that are added later.
  void skip_rest(const std::string& reason);
  bool has_ended() const { return !end_reason_.empty(); }

  // Shrinks generated failures whose cause no scripted case has shown.
  task<void> shrink_new_failures(duration within);

  std::function<void()> on_progress{};
  std::function<void(const case_entry&, const attempt&)> on_attempt{};
  std::function<bool(const case_result&)> ends_audit{};  // see audit_plan

 private:
  bool is_stopping() const { return bench_.is_stopping(); }
  task<void> run_once(std::uint32_t lanes, std::function<bool(const audit_case&)> is_due);
  task<void> run_lane();
  task<void> run_attempt(case_entry& e);
  task<void> check_blame(const case_entry& e, std::vector<duration> step_ends, attempt& failed);
  void count_attempt(case_entry& e, attempt done, bool during_stall);
  task<void> shrink_failure(case_entry& e, time_point end);

  bench& bench_;
  const stall_monitor& monitor_;
  std::deque<case_entry> entries_;
  std::deque<case_entry*> queue_;
  std::function<std::optional<case_entry>()> more_;
  symptom_pool symptoms_;
  std::set<std::string> needs_fault_;  // the findings that a control did not repeat
  wait_queue has_work_;
  std::uint32_t running_ = 0;
  std::string end_reason_;
};

// One attempt on a run of its own. Data that is left on the server afterwards is a failure.
task<void> attempt_on_own_run(loop& l, subject s, stage::script play, attempt& result);

// The case that plays a generated sequence and its ending.
case_entry generated_case(const subject& s, std::string id, sequence generated);

}  // namespace lockmark::audit
