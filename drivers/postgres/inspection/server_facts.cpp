#include "drivers/postgres/inspection/server_facts.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <utility>

#include "drivers/postgres/connection/overrides.hpp"
#include "drivers/sql/options.hpp"
#include "harness/base/durability.hpp"

namespace lockmark::postgres {
namespace {

// Settings that decide a lock's speed and safety. A server leaves out the names it does not know.
// The timeouts are the account's own, because lockmark's sessions replace them.
constexpr const char* settings_query =
    "SELECT name, CASE WHEN name LIKE '%timeout' THEN reset_val ELSE setting END"
    " FROM pg_settings WHERE name IN ('server_version', 'fsync',"
    "'synchronous_commit', 'full_page_writes', 'wal_sync_method', 'wal_level', 'commit_delay',"
    "'wal_writer_delay',"
    "'synchronous_standby_names', 'max_connections', 'max_locks_per_transaction',"
    "'shared_buffers', 'autovacuum', 'checkpoint_timeout', 'deadlock_timeout', 'lock_timeout',"
    "'default_transaction_isolation', 'idle_in_transaction_session_timeout',"
    "'client_connection_check_interval', 'transaction_isolation')";

// The server does not count statements. A session publishes its counts at most once a second (twice
// before version 15), so a reading lacks the latest activity of the sessions that are still open.
constexpr const char* counters_query =
    "SELECT xact_commit, xact_rollback, tup_inserted, tup_updated, tup_deleted, deadlocks,"
    " numbackends FROM pg_stat_database WHERE datname = current_database()";
constexpr std::array counter_names{"transactions_committed", "transactions_rolled_back",
                                   "rows_inserted",          "rows_updated",
                                   "rows_deleted",           "deadlocks",
                                   "now.connections"};

// Vacuum removes these, unless an old transaction or a replication slot still needs them.
constexpr const char* dead_rows_query =
    "SELECT coalesce(sum(pg_stat_get_dead_tuples(oid)), 0) FROM pg_class"
    " WHERE relkind = 'r' AND relname LIKE '%lockmark%'";

// A user needs no privilege to see their own sessions. A COMMIT does not name the run's table.
constexpr const char* backends_query =
    "SELECT lower(wait_event_type || ':' || wait_event), count(*) FROM pg_stat_activity"
    " WHERE state = 'active' AND wait_event IS NOT NULL AND usename = session_user"
    " AND (application_name LIKE 'lockmark%' OR query LIKE '%lockmark%' OR query ILIKE 'commit%')"
    " GROUP BY 1";

constexpr auto wait_events = std::to_array<sql::wait_state>({
    {"io:wal", work_kind::log_sync, "the log sync"},
    {"lwlock:walwrite", work_kind::log_sync, "the log sync"},
    {"ipc:syncrep", work_kind::replication, "waiting for a synchronous standby"},
    {"lock:relation", work_kind::other_clients, "a table lock"},
    {"io:datafile", work_kind::background, "reading and writing data files"},
    // From PostgreSQL 18 on, a session waits here for its asynchronous reads.
    {"io:aioio", work_kind::background, "reading and writing data files"},
});

task<sql::wait_sample> count_backends(loop& l, control_connection& c) {
  const answer events = co_await c.try_query(backends_query, l.now() + sql::wait_sample_timeout);
  if (!events.done()) co_return std::nullopt;
  co_return read_settings(events);
}

task<server_counters> read_statistics(control_connection& c, time_point deadline) {
  // Before version 15, a reading can come from a file that is up to 500 ms old.
  const std::chrono::milliseconds delay{c.link().server_version() < 150000 ? 600 : 0};
  server_counters totals;
  const answer a = co_await c.try_query(counters_query, deadline);
  if (!a.done() || a.empty()) co_return totals;
  const row r = a.at(0, counter_names.size());
  for (std::size_t i = 0; i < counter_names.size(); ++i) {
    if (r.cell(i)) totals[counter_names[i]] = r.number(i);
  }
  const std::string dead = co_await c.try_value(dead_rows_query, deadline);
  if (const auto rows = whole_number(dead)) report_items(totals, "dead rows", *rows);
  server_counters marked = totals;
  for (const auto& count : totals) mark_late(marked, count.first, delay);
  co_return marked;
}

// What is on the disk when the server says that a transaction is committed. Empty: unknown.
std::string durability_of(const description& said) {
  const auto setting = [&said](std::string_view name) -> std::string_view {
    const auto told = std::ranges::find(said, name, &description::value_type::first);
    return told == said.end() ? "" : std::string_view{told->second};
  };
  const std::string_view synced = setting("server.fsync");
  const std::string_view commit = setting("server.synchronous_commit");
  if (synced.empty() || commit.empty()) return "";
  if (synced == "off") return "none";
  if (commit != "off") return "each commit";
  // An asynchronous commit reaches the disk within three cycles of the WAL writer.
  const auto cycle_ms = whole_number(setting("server.wal_writer_delay"));
  return cycle_ms ? fmt::format("{}{} s", durability::all_but, (3 * *cycle_ms + 999) / 1000) : "";
}

// `value` and `level` are the SQL expressions for a setting and for the isolation level.
task<setting_values> read_overrides(control_connection& c, std::string value, std::string level,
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

task<description> describe_server(control_connection& c, time_point deadline) {
  description facts;
  const bool pooled = c.link().is_pooled();
  const answer settings = co_await c.try_query(settings_query, deadline);
  setting_values values = read_settings(settings);
  // Behind a pooler, each transaction sets its level and the default stays unchanged.
  if (const auto level = values.extract("transaction_isolation")) {
    values[std::string(default_isolation)] = level.mapped();
  }
  for (const auto& [name, value] : values) {
    facts.emplace_back("server." + (name == "server_version" ? "version" : name), value);
  }
  const std::string version = co_await c.try_value("SELECT version()", deadline);
  if (!version.empty()) {
    facts.emplace_back("server.flavour", quotable(version.substr(0, version.find(' '))));
  }
  const std::string process = co_await c.try_value("SELECT pg_backend_pid()", deadline);
  if (!process.empty()) facts.emplace_back("server.pooled", pooled ? "yes" : "no");
  if (const std::string survives = durability_of(facts); !survives.empty()) {
    facts.emplace_back("server.durability", survives);
  }
  co_return facts;
}

// On a direct connection, reset_val is the value at the login. A pooler may have changed it since,
// but there lockmark's settings last only for the transactions that start with the preamble.
task<description> describe_session(control_connection& c, std::string_view wait_timeout,
                                   time_point deadline) {
  const std::string level = "current_setting('transaction_isolation')";
  setting_values used = co_await read_overrides(c, "setting", level, deadline);
  setting_values plain;
  if (c.link().is_pooled()) {
    std::vector<std::string> preamble = std::exchange(c.link().preamble, {});
    plain = co_await read_overrides(c, "setting", level, deadline);
    c.link().preamble = std::move(preamble);
  } else {
    plain = co_await read_overrides(c, "reset_val", "reset_val", deadline);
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

task<server_counters> read_counters(control_connection& c, time_point deadline) {
  server_counters totals;
  // A pooler's sessions outlive the run, so their statistics would never be complete.
  if (!c.link().is_pooled()) totals = co_await read_statistics(c, deadline);
  const std::string wal =
      co_await c.try_value("SELECT (pg_current_wal_lsn() - '0/0'::pg_lsn)::bigint", deadline);
  if (const auto bytes = whole_number(wal)) totals["wal_bytes"] = *bytes;
  const std::string server = co_await c.server_identity(deadline);
  if (!totals.empty()) mark_source(totals, server);
  co_return totals;
}

task<server_counters> sample_backends(loop& l, control_connection& c, driver::sample_pause pause) {
  return sql::sample_states(l, wait_events, [&] { return count_backends(l, c); }, std::move(pause));
}

}  // namespace lockmark::postgres
