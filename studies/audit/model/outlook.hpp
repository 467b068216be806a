// How long a client must wait before the history shows whether the lock makes progress.
//
// The progress rules and the player of a case share these limits, so a case waits neither too
// briefly for a verdict nor longer than the verdict needs.
#pragma once

#include <vector>

#include "studies/audit/model/claims.hpp"

namespace lockmark::audit {

struct outlook {
  // If nothing else happens, the lock has room for the call from then on. A client that stalls in
  // a call is assumed to lose the lock in the usual time.
  time_point free_from = never;
  duration allowance{};  // for the call to get a free lock
  // Other clients leave no room for the call until then. In the past if there is room.
  time_point certain_until{};
  bool is_believed_held = false;
};

outlook look_ahead(const lock_contract& lock, const history& h, const call_record& asking);

// How long `asking` and its repetitions may fail to get a free lock.
duration allowance_for(const lock_contract& lock, const history& h,
                       const std::vector<claim>& claims, const call_record& asking);

// Whether the client's session may have ended, so that it need not work any more.
bool may_have_stopped(const lock_contract& lock, const history& h, const call_record& c);

// Whether the fault is a cancellation of this call, and not one that a neighbor's call has obeyed.
bool cancels(const lock_contract& lock, const history& h, const fault_record& f,
             const call_record& c);

// The time by which the call must have returned.
time_point due_at(const lock_contract& lock, const history& h, const call_record& c);

}  // namespace lockmark::audit
