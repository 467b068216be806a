// Every setting that lockmark changes on PostgreSQL. `since` is a server_version_num.
#pragma once

#include <array>

#include "harness/base/session_override.hpp"

namespace lockmark::postgres {

inline constexpr std::string_view all_sessions = "postgres/* resource.target";

namespace why {
inline constexpr std::string_view holds = "the job decides how long a hold or a pause lasts";
inline constexpr std::string_view waits = "the job's wait decides how long an acquire waits";
}  // namespace why

// clang-format off
inline constexpr auto overrides = std::to_array<session_override>({
    {"statement_timeout", "0 or the job's wait", all_sessions, why::waits, "0", "", true},
    {"lock_timeout", "0 or the job's wait", all_sessions, why::waits, "0", "", true},
    {"idle_in_transaction_session_timeout", "0", all_sessions, why::holds, "0", "90600", true},
    {"idle_session_timeout", "0", all_sessions, why::holds, "0", "140000", true,
     "postgres-pgbouncer"},
    {"transaction_timeout", "0", all_sessions, why::holds, "0", "170000", true},
    {"exit_on_error", "off", all_sessions,
     "a wait that times out is an error, and must not end the session", "off"},
    {"client_encoding", "UTF8", all_sessions, "names and replies are UTF-8"},
    {"application_name", "lockmark and the run's id", all_sessions,
     "the cleanup ends only the run's own sessions"},

    {.name = "default_transaction_isolation", .value = "the job's", .locks = all_sessions,
     .reason = "only if the job sets options.isolation or resource.isolation",
     .option = "isolation"},
    {.name = "synchronous_commit", .value = "the job's", .locks = "postgres/*",
     .reason = "only if the job sets options.synchronous_commit", .option = "synchronous_commit"},
});
// clang-format on

}  // namespace lockmark::postgres
