// The password for a login that is about to begin.
#pragma once

#include <string>

#include "harness/async/loop.hpp"
#include "harness/base/password_source.hpp"

namespace lockmark {

// Reads the file, or runs the command off the loop. Logins within half a minute share one run of
// the command. If the source does not rotate or cannot be read now, the result is the last known
// password, which at first is `initial`: the one that the target had when it was parsed.
task<std::string> current_password(loop& l, password_source from, std::string initial,
                                   time_point deadline);

// For a login that the server has refused: whether current_password() now has another password, so
// that the login is worth repeating. Waits a little for one, because a rotation may change the
// server before the source.
task<bool> password_has_changed(loop& l, password_source from, std::string refused,
                                time_point deadline);

}  // namespace lockmark
