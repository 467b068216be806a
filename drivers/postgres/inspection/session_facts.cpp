#include "drivers/postgres/inspection/session_facts.hpp"

#include <fmt/core.h>

#include <utility>

#include "drivers/postgres/connection/overrides.hpp"
#include "drivers/sql/options.hpp"

namespace lockmark::postgres {
namespace {

// `value` and `level` are the SQL expressions for a setting and for the isolation level.
task<setting_values> read_values(control_connection& c, std::string value, std::string level,
                                 time_point deadline) {
  std::string names = "''";
  for (const session_override& each : overrides) {
    if (!each.at_login.empty() || !each.option.empty()) names += fmt::format(", '{}'", each.name);
  }
  std::string query = fmt::format(
      "SELECT name, CASE name WHEN '{0}' THEN {2} ELSE {1} || CASE {1} WHEN '0' THEN '' ELSE "
      "coalesce(unit, '') END END FROM pg_settings WHERE name IN ({3})",
      default_isolation, value, level, names);
  const answer reply = co_await c.try_query(std::move(query), deadline);
  co_return read_settings(reply);
}

}  // namespace

// On a direct connection, reset_val is the value at the login. A pooler may have changed it since,
// but there lockmark's settings last only for the transactions that start with the preamble.
task<description> describe_session(control_connection& c, std::string_view wait_timeout,
                                   time_point deadline) {
  const std::string level = "current_setting('transaction_isolation')";
  setting_values used = co_await read_values(c, "setting", level, deadline);
  setting_values plain;
  if (c.link().is_pooled()) {
    std::vector<std::string> preamble = std::exchange(c.link().preamble, {});
    plain = co_await read_values(c, "setting", level, deadline);
    c.link().preamble = std::move(preamble);
  } else {
    plain = co_await read_values(c, "reset_val", "reset_val", deadline);
  }
  description facts;
  if (used.empty() || plain.size() != used.size()) {
    facts.push_back(session_fact::unknown_overrides());
    co_return facts;
  }
  if (!wait_timeout.empty()) used[std::string(wait_timeout)] = sql::set_from_wait;
  for (const auto& [name, value] : used) {
    if (name == default_isolation)
      facts.emplace_back(session_fact::isolation, sql::isolation_as_in_jobs(quotable(value)));
    if (value == plain[name]) continue;
    facts.push_back(
        session_fact::overridden(quotable(name), quotable(value), quotable(plain[name])));
  }
  co_return facts;
}

}  // namespace lockmark::postgres
