// A server setting that lockmark's sessions replace.
//
// A backend declares all of them in one table. Its logins, the warnings about local servers, the
// record of a run and the reference manual come from that table. The server's isolation,
// consistency, durability and replication settings apply to the load unless the job sets them.
#pragma once

#include <string>
#include <string_view>
#include <utility>

namespace lockmark {

struct session_override {
  std::string_view name;
  std::string_view value;  // as the server shows it, or a description
  // Whose sessions: globs of locks, LOCK:OPTION=VALUE, and resource.target for the guarded rows.
  // Empty if only connections outside the load change it.
  std::string_view locks;
  std::string_view reason;
  std::string_view at_login{};  // the SQL value that every login sets; empty if other code sets it
  std::string_view since{};     // the first server version that has it, in the backend's notation
  bool is_timeout = false;
  std::string_view except_on{};  // a topology
  std::string_view option{};     // the lock option with which a job sets it
};

// These entries of a driver's description are about the sessions of the load.
namespace session_fact {

// The isolation level in effect, spelled as in a job.
inline constexpr const char* isolation = "session.isolation";
// Present if a read in a transaction cannot miss another one's uncommitted write: "wait" if it
// waits for the commit, and "uncommitted" if it sees the write at once.
inline constexpr const char* reads = "session.reads";

// Whether the connections of the load are encrypted, with its usual values.
inline constexpr const char* transport = "transport";
inline constexpr const char* with_tls = "TLS";
inline constexpr const char* with_gssapi = "GSSAPI";
inline constexpr const char* plain_text = "plain text";

// For a setting that differs from what a plain client of the same account gets.
inline std::pair<std::string, std::string> overridden(std::string_view name, std::string_view value,
                                                      std::string_view of_server) {
  return {"override." + std::string(name),
          std::string(value) + " (server: " + std::string(of_server) + ")"};
}

inline std::pair<std::string, std::string> unknown_overrides() {
  return {"override.unknown", "the server did not report the session's settings"};
}

}  // namespace session_fact
}  // namespace lockmark
