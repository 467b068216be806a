// The password for a login that is about to begin.
#pragma once

#include <cstdint>
#include <string>

#include "harness/base/async/loop.hpp"
#include "harness/base/process/password_source.hpp"

namespace lockmark {

// Reads the file, or runs the command off the loop. Logins within half a minute share one run of
// the command. If the source does not rotate or cannot be read now, the result is the last known
// password, which at first is `initial`: the one that the target had when it was parsed.
task<std::string> current_password(loop& l, password_source from, std::string initial,
                                   time_point deadline);

enum class password_change : std::uint8_t {
  changed,    // current_password() has another password, so the login is worth repeating
  unchanged,  // the refusal is final
  pending,    // the deadline came first; a later login may still succeed
};

// For a login that the server has refused. Waits for a new password, because a rotation may change
// the server before the source. The grace period starts at the first refusal of a password, so it
// can span many logins with short deadlines.
task<password_change> wait_for_new_password(loop& l, password_source from, std::string refused,
                                            time_point deadline);

// For a process whose password file may be a copy of the coordinator's command output. Extends the
// grace period by the time for which the coordinator may keep an old output.
void allow_for_copied_passwords();

}  // namespace lockmark
