// Reads from the server how long an external client's lock really lives.
#pragma once

#include <optional>

#include "studies/audit/stage/bench.hpp"

namespace lockmark::audit {

// A lease or a session timeout.
struct lifetime {
  duration asked{};
  std::optional<duration> shown{};  // by the server; duration::max() if the lock never expires
  duration promised{};              // the validity that the library reported, if any
};

// Whether the lifetime of this lock is its session timeout rather than its lease.
inline bool lives_by_session(const subject& s) {
  return s.has(feature::session_timeout) && !s.has(feature::lease);
}

// Acquires and releases a lock with the times of this pace.
task<void> read_lifetime(bench& on, pace timing, lifetime& found);

// The time that the library or the server uses instead of a short one, if it is a constant or a
// minimum. A time that is derived wrongly from the requested one is a bug, and is left to the
// cases.
std::optional<duration> own_lifetime(const lifetime& brief, const lifetime& lasting);

}  // namespace lockmark::audit
