// One explored fault: the state that the injection leaves for the verdict.
#pragma once

#include "harness/audit/exploration.hpp"

namespace lockmark::audit {

// The timeouts of A's call, which are the same in the recording and under a fault.
inline constexpr duration usual_wait = std::chrono::seconds{1};
inline constexpr duration timeout_wait = std::chrono::milliseconds{700};

// Releases while the waiter's traffic is on hold, so that its next request is certainly the first
// after the release. The caller ends the hold.
task<void> release_unseen(party holder, party waiter);

struct experiment {
  stage& s;
  request_point at;
  fault what;
  party a;             // suffers the fault
  party b;             // the other holder
  party c;             // finds out whether the lock is free
  call_ptr faulted{};  // A's call; for a watchdog's renewal, A's acquire
  bool b_holds = false;
  grant of_b{};
  time_point b_granted_at{};
  bool b_released_after_fault = false;
  bool c_holds = false;
  bool has_probed_progress = false;

  bool is_acquiring() const { return at.in != phase::renew && at.in != phase::release; }
  bool is_watchdog() const { return at.in == phase::renew && s.about().renews_itself; }
  bool outlasts_lease() const { return what == fault::delayed_reply || what == fault::pause; }
};

// Checks exclusion, the truth of A's return values, and progress for the other clients.
task<void> judge(experiment& e);

}  // namespace lockmark::audit
