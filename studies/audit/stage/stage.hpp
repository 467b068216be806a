// The environment of one attempt at a case: its parties, its keys, its history and its verdict.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "studies/audit/model/checker.hpp"
#include "studies/audit/stage/party.hpp"
#include "studies/audit/stage/result.hpp"

namespace lockmark::audit {

// Which half of a read-write lock a party uses. Other locks have only one.
enum class side : std::uint8_t {
  own,    // the lock under audit
  rival,  // the half that excludes it
  reader,
  writer,
};

// How a party joins. By default, its lease and session outlast the case.
struct role {
  duration lease = long_lease;  // with a shorter lease, the session timeout is short as well
  bool is_victim = false;       // it suffers faults, so it needs a process of its own
  std::uint32_t clients = 1;    // see party::other_client
  side uses = side::own;
};

class stage {
 public:
  using script = std::function<task<void>(stage&)>;

  // With `is_isolated`, the attempt shares no process with other cases.
  explicit stage(bench& on, std::string case_id = {}, bool is_isolated = false);

  // Plays the case, judges its history, and then releases its locks and returns its sessions.
  task<attempt> play(script the_case);
  // The same for an attempt outside the case runner's lanes. If no lane is free before `latest`,
  // the attempt is skipped.
  task<attempt> play_in_lane(script the_case, time_point latest = time_point::max());

  bench& run() { return bench_; }
  const subject& about() const { return bench_.about(); }
  bool has(feature f) const { return about().has(f); }
  loop& l() const { return bench_.l(); }
  time_point in(duration d) const { return l().now() + d; }
  std::uint32_t holders() const { return most_holders(about()); }
  const std::shared_ptr<recorder>& notes() const { return notes_; }

  // Until this is called, only the safety rules apply.
  void judge_by(const lock_contract& lock);
  const lock_contract& contract() const { return contract_; }
  // Judges calls that were made without parties, by the safety rules.
  void adopt(history made);
  const history& history_so_far() const;
  judgement judge() const;
  // For a history that is about to be discarded. See bench::stray_errors.
  void keep_stray_errors();

  // When the last party was ready. Starting a client can be slow without harming the case.
  time_point joined_at() const { return joined_at_; }

  // The run's key for this case's key `number`.
  std::uint32_t key(std::uint32_t number);
  // True for a request from an earlier case, such as a last renewal by a watchdog.
  bool is_for_other_key(const wire_message& message) const;

  role short_lived(side uses = side::own) const;
  role short_lived_victim() const;

  // Parties are named A, B, C and so on. Each is in another session.
  task<party> join(role as = {});
  // A party whose hold of key 0 or 1 excludes the others. For a read lock, it is a writer. For a
  // semaphore, all places but one are taken first.
  task<party> join_rival(role as = {});
  const lock_kind& kind_for(side uses) const;
  party other_client_of(const seat& first, std::uint32_t number);

  // The longest time that a short-lived party's lock may stay taken after the party is gone.
  duration until_freed() const;

  // Runs blocking work without stalling the other cases.
  task<void> in_thread(std::function<void()> work);

  void note(const party& who, const std::string& text);

  // These two end the attempt, as INCONCLUSIVE and SKIP, unless the history shows a violation.
  [[noreturn]] static void give_up(std::string_view reason);
  [[noreturn]] static void skip(std::string_view reason);
  // The same for a premise that did not happen.
  [[noreturn]] static void miss_premise(verdict is, std::string_view name, std::string_view reason);
  // Fails the attempt. Only for what a history cannot show, such as a driver's error messages.
  static void expect(bool condition, std::string_view finding);

  // When each step of a sequence with faults ended, counted from the start of the first.
  std::vector<duration> step_ends;
  // If not empty, a sequence is played as a control: without its faults, and with the steps and
  // times of these `step_ends`.
  std::vector<duration> control_step_ends;

 private:
  std::optional<std::uint32_t> key_named_in(const wire_message& message) const;
  wire_message without_other_keys(const wire_message& message) const;
  void observe(const std::shared_ptr<seat>& first);
  [[noreturn]] void report_late_crash(const party& who);
  std::string name_of_client(std::uint32_t number) const;
  void add_verdict(attempt& result);
  task<bool> warm_up(party who);
  task<bool> check_shared_clients();
  task<void> release_holds();
  task<void> release_late_grants();
  task<void> clean_up(bool is_reusable);

  bench& bench_;
  std::string case_id_;
  bool is_isolated_;
  std::shared_ptr<recorder> notes_;
  lock_contract contract_;
  bool judges_progress_ = false;
  std::vector<std::shared_ptr<seat>> firsts_;  // the first client of each borrowed session
  std::vector<std::shared_ptr<seat>> seats_;
  std::map<std::uint32_t, std::uint32_t> keys_;
  std::uint32_t joined_ = 0;
  time_point joined_at_{};
  bool is_crowded_ = false;
};

}  // namespace lockmark::audit
