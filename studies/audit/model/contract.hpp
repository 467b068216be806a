// What a lock promises, and the times that all clients of a case are configured with.
#pragma once

#include <chrono>
#include <cstdint>

#include "harness/base/time/clock.hpp"

namespace lockmark::audit {

struct lock_contract {
  duration lease{};  // zero: the lock has none
  bool has_watchdog = false;
  bool is_session_bound = false;
  duration session_timeout{};  // zero: a session, if there is one, ends with its connection
  duration session_grace{};    // the server may end a session this late
  duration cleanup{};          // for a session's client to remove what a failed call left behind
  std::uint32_t permits = 0;   // for shared holds; zero: any number
  bool is_reentrant = false;
  bool is_fair = false;
  bool has_tokens = false;
  bool waits = true;         // false: acquire tries once
  bool should_wait = false;  // it tries once, although the adapter declares that it waits
  bool has_timeout = true;   // false: acquire waits without a limit
  bool reports_validity = false;
  bool is_replicated = false;  // independent servers each get their own requests
  bool keeps_data = false;     // the servers do, in a restart or failover
  // Only a single call that waits for a whole lease takes over from a dead holder.
  bool takes_over_by_waiting = false;
  bool must_replace_session = false;   // the client must work again after its session has ended
  bool crashes_without_fault = false;  // so a fault does not explain a crash
  double early_expiry = 0;  // the share of its lease that an undisturbed hold lasts; 0: all of it
  bool follows_conventions = false;  // those of harness/api/driver.hpp
  bool compares_keys = false;        // the case repeats its steps while another key is in use
  bool is_under_load = false;        // the case is a load at full speed

  duration tolerance = std::chrono::seconds{3};           // for a client to react
  duration recovery = std::chrono::seconds{15};           // for a client to work after a fault
  duration arrival_gap = std::chrono::milliseconds{200};  // orders two waiters

  bool has_lease() const { return lease > duration::zero(); }
  bool has_fixed_lease() const { return has_lease() && !has_watchdog; }
  bool has_session_timeout() const { return session_timeout > duration::zero(); }
  bool is_connection_bound() const { return is_session_bound && !has_session_timeout(); }
};

}  // namespace lockmark::audit
