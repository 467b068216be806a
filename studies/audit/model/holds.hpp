// The times at which each client was entitled to a lock. These are lower bounds for safety rules.
#pragma once

#include <vector>

#include "studies/audit/model/contract.hpp"
#include "studies/audit/model/history.hpp"

namespace lockmark::audit {

// Points into the history that it was derived from.
struct hold {
  const call_record* grant = nullptr;    // an acquire, or a renewal after the promised time
  const call_record* renewal = nullptr;  // the last one that succeeded in time
  const fault_record* exposed_by = nullptr;
  time_point granted_after{};  // the server did not grant it earlier
  // Every correct lock keeps the others out until then.
  time_point certain_until{};
  // The holder has no reason to doubt its hold until then.
  time_point believed_until{};
  time_point given_up_at = never;  // it began to release, was told of the loss, or exited
  std::uint32_t depth = 1;
  bool had_inner_release = false;

  time_point since() const { return grant->ended; }
  bool is_certain_at(time_point t) const { return since() <= t && t < certain_until; }
  bool is_believed_at(time_point t) const { return since() <= t && t < believed_until; }
  // The call that gave the latest promise.
  const call_record& promise() const { return renewal != nullptr ? *renewal : *grant; }
};

// In the order in which the clients learned of them.
std::vector<hold> holds_in(const lock_contract& lock, const history& h);

// Whether these holders of a key leave no room for one more. A client counts once.
bool leaves_no_room(const lock_contract& lock, const std::vector<const call_record*>& holders,
                    bool for_shared);

// Whether other clients left no room for the call from its start until `until`.
bool is_behind_holder(const lock_contract& lock, const std::vector<hold>& holds,
                      const call_record& c, time_point until);

// Whether a correct lock can lose a hold or a session because of this fault alone.
bool can_end_hold(const lock_contract& lock, const fault_record& f);

// A lease or validity may end this much too early.
duration lease_margin(const lock_contract& lock);

}  // namespace lockmark::audit
