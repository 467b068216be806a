// The session settings that the locks rely on, and how they are applied with and without a pooler.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/postgres/connection/connection.hpp"

namespace lockmark::postgres {

using setting_values = sql::variables;

inline constexpr std::string_view default_isolation = "default_transaction_isolation";

// What a lock adds to the setup of each connection.
struct greeting {
  setting_values settings{};
  std::vector<statement> prepared{};
  // Identifies the sessions of a run. It is set only on direct connections, so a server process
  // with this name never serves another client.
  std::string application_name{};
};

// A run's sessions have this application_name, followed by the run's id.
inline constexpr std::string_view application_name_prefix = "lockmark ";

// Applies `hello` and the table in overrides.hpp. Behind a pooler nothing may outlast a
// transaction, so nothing is prepared, and each transaction starts by setting the values that
// differ from the server's.
task<answer> greet(connection& c, const greeting& hello, time_point deadline);

// Whether greet() disables this timeout. It keeps a limit on holds that the user passes in libpq's
// `options`, and it cannot disable idle_session_timeout behind a pooler.
bool disables_timeout(const connection& c, std::string_view name);

// A statement that changes a setting for the session or, behind a pooler, for the transaction.
std::string set_statement(const connection& c, std::string_view name, std::string_view value);

// The reply to SHOW ALL, which needs no privilege. Empty if the statement failed.
setting_values read_settings(const answer& shown);

// Parses a timeout as SHOW prints it: "0", "250ms", "5min".
std::optional<std::chrono::milliseconds> parse_timeout(std::string_view text);

}  // namespace lockmark::postgres
