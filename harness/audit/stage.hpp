// The environment of one attempt at a case: its parties, its keys, its trace and its verdict.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "harness/audit/party.hpp"
#include "harness/audit/result.hpp"

namespace lockmark::audit {

// How a party joins. By default, its lease and session outlast the case.
struct role {
  duration lease = long_lease;  // with a shorter lease, the session timeout is short as well
  bool is_victim = false;       // it suffers faults, so it needs a process of its own
  std::uint32_t clients = 1;    // see party::other_client
};

class stage {
 public:
  using script = std::function<task<void>(stage&)>;

  explicit stage(bench& on);

  // Plays the case, and then releases its locks and returns its sessions.
  task<attempt> play(script the_case);

  bench& run() { return bench_; }
  const subject& about() const { return bench_.about(); }
  bool has(feature f) const { return about().has(f); }
  loop& l() const { return bench_.l(); }
  time_point in(duration d) const { return l().now() + d; }
  std::uint32_t holders() const { return most_holders(about()); }
  const std::shared_ptr<trace>& log() const { return trace_; }

  // When the last party was ready. Starting a client can be slow without harming the case.
  time_point joined_at() const { return joined_at_; }

  // The run's key for this case's key `number`.
  std::uint32_t key(std::uint32_t number);
  bool names_key(const wire_message& message) const;
  // True for a request from an earlier case, such as a last renewal by a watchdog.
  bool is_for_other_key(const wire_message& message) const;

  role short_lived() const { return {.lease = about().lease}; }
  role short_lived_victim() const { return {.lease = about().lease, .is_victim = true}; }

  // Parties are named A, B, C and so on. Each is in another session.
  task<party> join(role as = {});
  // A party whose hold of key 0 or 1 excludes the others. For a read lock, it is a writer. For a
  // semaphore, all places but one are taken first.
  task<party> join_rival(role as = {});
  // REQUIRES: a read-write lock, or for join_reader() any lock with several holders.
  task<party> join_reader(role as = {});
  task<party> join_writer(role as = {});
  const lock_kind& reader_kind() const;
  const lock_kind& writer_kind() const;
  party other_client_of(const seat& first, std::uint32_t number);
  // Takes all places of a semaphore but one, for the rest of the case.
  task<void> crowd(std::uint32_t key);

  // The longest time that a short-lived party's lock may stay taken after the party is gone.
  duration until_freed() const;

  // Returns false if the condition is still false after `within`.
  task<bool> wait_for(std::function<bool()> condition, duration within);
  // Runs blocking work without stalling the other cases.
  task<void> in_thread(std::function<void()> work);

  void note(const party& who, const std::string& text);

  // These three end the attempt, as FAIL, INCONCLUSIVE and SKIP.
  [[noreturn]] static void fail(std::string_view finding);
  [[noreturn]] static void give_up(std::string_view reason);
  [[noreturn]] static void skip(std::string_view reason);
  static void expect(bool condition, std::string_view finding);
  // The same for a rule that applies only to lockmark's own drivers.
  void expect_convention(bool condition, std::string_view finding) const;
  // The attempt continues, and its result is LIMIT unless it fails later.
  void note_limit(std::string_view finding);

 private:
  task<party> join_as(const lock_kind& kind, role as, bool is_reader);
  task<bool> warm_up(party who);
  task<bool> check_shared_clients();
  task<void> clean_up(bool is_reusable);

  bench& bench_;
  std::shared_ptr<trace> trace_;
  std::vector<std::shared_ptr<seat>> firsts_;  // the first client of each borrowed session
  std::vector<std::shared_ptr<seat>> seats_;
  std::map<std::uint32_t, std::uint32_t> keys_;
  std::string limit_;
  std::uint32_t joined_ = 0;
  time_point joined_at_{};
  bool is_crowded_ = false;
};

// Runs both to completion, even if one of them fails.
task<void> together(loop& l, task<void> one, task<void> other);

}  // namespace lockmark::audit
