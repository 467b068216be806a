#include "drivers/postgres/inspection/session_facts.hpp"

#include <fmt/core.h>

#include "drivers/postgres/connection/overrides.hpp"
#include "drivers/sql/options.hpp"

namespace lockmark::postgres {

// reset_val includes the settings of the role, the database and the connection string. Behind a
// pooler, each transaction sets its isolation level, and the default stays unchanged.
task<description> describe_session(control_connection& c, time_point deadline) {
  std::string names = fmt::format("'{}', 'synchronous_commit'", default_isolation);
  for (const session_override& each : overrides) {
    if (!each.at_login.empty()) names += fmt::format(", '{}'", each.name);
  }
  std::string query = fmt::format(
      "SELECT name, CASE name WHEN '{}' THEN current_setting('transaction_isolation') ELSE setting "
      "END, reset_val, coalesce(unit, '') FROM pg_settings WHERE name IN ({})",
      default_isolation, names);
  const answer settings = co_await c.try_query(std::move(query), deadline);
  description facts;
  if (!settings.done() || settings.empty()) facts.push_back(session_fact::unknown_overrides());
  for (std::size_t i = 0; settings.done() && i < settings.rows(); ++i) {
    const row r = settings.at(i, 4);
    const std::string value = quotable(r.text(1));
    if (r.text(0) == default_isolation)
      facts.emplace_back(session_fact::isolation, sql::isolation_as_in_jobs(value));
    if (r.text(1) == r.text(2)) continue;
    facts.push_back(session_fact::overridden(quotable(r.text(0)), value,
                                             quotable(r.text(2)) + quotable(r.text(3))));
  }
  co_return facts;
}

}  // namespace lockmark::postgres
