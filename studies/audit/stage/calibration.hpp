// Tries a client out before the cases, so that they do not blame it for what it never promised.
//
// What is noticed goes into the bench's subject and remarks.
#pragma once

#include <optional>
#include <string>

#include "studies/audit/stage/stage.hpp"

namespace lockmark::audit {

// Acquires and releases a free lock, and returns why that does not work, or nothing if it does.
// Also notices whether acquire waits, whether it returns tokens, and whether a waiting client
// blocks the others in its process. Throws no_server if no client can be started, or if an external
// client fails with an exception.
task<std::string> try_client(bench& on);

// Watches a live and a dead holder of an external client, to notice a watchdog, a lease or a
// session that the adapter does not declare, a lease that the library fixes, and how another client
// takes over.
task<void> calibrate_expiry(bench& on);

// Sets subject::cannot_try, and explains it in a remark.
task<void> calibrate_tries(bench& on);
// Sets subject::can_mix_leases. It takes a lease, so it is called only if a case needs it.
task<void> calibrate_mixed_leases(bench& on);

// Whether the client has another way to the server. It uses a separate run, for commands other than
// the audit. Throws no_server and usage_error, as the driver does.
bool bypasses_proxy(const subject& s);

// The rest is shared by those.

// Adds an undeclared feature. `sign` says what gave it away.
void notice_feature(bench& on, features added, const std::string& name, const std::string& sign);
// Returns the result of the first attempt that is not inconclusive.
task<attempt> play_twice(bench& on, stage::script play);

// A lease or a session timeout.
struct lifetime {
  duration asked{};
  std::optional<duration> shown{};  // by the server; duration::max() if the lock never expires
  duration promised{};              // the validity that the library reported, if any
};

// The time that the library or the server uses instead of a short one, if it is a constant or a
// minimum. A time that is derived wrongly from the requested one is a bug, and is left to the
// cases.
std::optional<duration> own_lifetime(const lifetime& brief, const lifetime& lasting);

}  // namespace lockmark::audit
