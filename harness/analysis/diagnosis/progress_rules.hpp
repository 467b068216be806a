// How long a key may stay locked without a holder, and the verdict if it stays locked for longer.
#pragma once

#include <optional>

#include "harness/analysis/result.hpp"
#include "harness/base/messages/pattern.hpp"

namespace lockmark::run {

class progress_rules {
 public:
  // `r` is complete except for its verdicts, and must outlive this. `assumed_expiry`: as in
  // external_client.
  progress_rules(const result& r, const lock_kind& lock, features assumed_expiry = {});

  duration expiry() const { return expiry_; }
  // How long a key may stay locked after a death or a call in doubt.
  duration abandoned_for(bool by_waiter = true) const;
  // How long a free key may go without a grant because of the job or the kind of lock.
  duration ordinary_delay() const;
  duration retry_pause() const;  // the longest; zero if no attempt tried again
  // A fair lock may keep a key for a waiter that gave up, which is no leak.
  bool can_leak() const { return has_.has(feature::lease) && !has_.has(feature::fair); }
  bool is_reentrant() const { return has_.has(feature::reentrant); }

  // The time by which every lease or session that can explain the blockage has expired.
  time_point due(const check::suspect_key& k) const;
  // When the lease of the last hold has expired, even if its owner leaked it.
  time_point leak_expires(const check::suspect_key& k) const;

  // For a key that was still refused after due().
  key_progress overdue(const check::suspect_key& k) const;
  // For a key that another client acquired in the end. Usually there is nothing to report.
  std::optional<key_progress> acquired(const check::suspect_key& k) const;
  // For a key that was refused, but not after due().
  key_progress not_due(const check::suspect_key& k) const;
  key_progress undecided(const check::suspect_key& k, const std::string& reason) const;

 private:
  time_point since(const check::suspect_key& k) const;
  duration allowance(const check::suspect_key& k) const;
  // `summary` takes the key, the time for which it was blocked, and the time that was allowed.
  key_progress describe(const check::suspect_key& k, progress_state state,
                        pattern<arg::count, arg::seconds, arg::seconds> summary) const;

  const result& run_;
  features has_;
  duration expiry_{};          // zero: nothing frees an abandoned lock
  duration longest_option_{};  // a sweeper's age or the delay of a call
  time_point disturbed_until_{};
  time_point first_fault_ = time_point::max();
  duration call_delay_{};
};

void add_finding(progress_verdict& to, key_progress found);

// The verdict if no probe is possible. `whole_history`: it covers every client and every fault, so
// that the refusals in it can stand in for the probe.
progress_verdict judge_without_probe(const result& r, const lock_kind& lock, bool whole_history,
                                     const std::string& reason);

}  // namespace lockmark::run
