#include "drivers/postgres/inspection/preflight.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "drivers/postgres/connection/errors.hpp"
#include "drivers/postgres/connection/tables.hpp"
#include "drivers/sql/findings.hpp"

namespace lockmark::postgres {
namespace {

constexpr const char* account_query =
    "SELECT 'user_limit', rolconnlimit::text FROM pg_roles WHERE rolname = session_user "
    "UNION ALL SELECT 'password_seconds', extract(epoch FROM rolvaliduntil - now())::bigint::text "
    "FROM pg_roles WHERE rolname = session_user "
    "AND rolvaliduntil BETWEEN now() AND now() + interval '1 hour' "
    "UNION ALL SELECT 'database_limit', datconnlimit::text FROM pg_database "
    "WHERE datname = current_database()";

// Does not use backend_type, which is NULL for the sessions of other users.
constexpr const char* sessions_query =
    "WITH others AS (SELECT usename, datname FROM pg_stat_activity "
    "WHERE datname IS NOT NULL AND usename IS NOT NULL AND application_name <> {}) "
    "SELECT 'server_used', count(*) - 1 FROM others "
    "UNION ALL SELECT 'user_used', count(*) - 1 FROM others WHERE usename = session_user "
    "UNION ALL SELECT 'database_used', count(*) - 1 FROM others WHERE datname = current_database()";

struct run_check : sql::findings {
  loop& l;
  control_connection& control;  // with the server's default settings
  route& way;
  const concerns& about;
  demand load;
  std::string_view application_name;
};

// A run never takes the last connection that another client could use.
void check_connections(run_check& check, bool pooled) {
  const auto& of_lock = check.load.lock_connections;
  std::uint64_t clients = check.load.clients_in_all() + of_lock.on_server;
  // For the marker, the counters, the cluster inspection and a sweeper.
  const std::uint64_t extra = check.about.sweeps ? 4 : 3;
  const auto exceeded = [&](std::string_view limit) {
    const std::string problem = fmt::format(
        "the run needs {} connections plus {} for housekeeping, but {}", clients, extra, limit);
    if (pooled) {
      check.warn(problem + ". You can ignore this if the pooler's pool size is within that limit");
      return;
    }
    check.fail(problem);
    check.found.back().exceeds = client_limit::of_server;
  };
  const std::uint64_t limit = check.number("max_connections");
  const std::uint64_t taken = check.number("server_used") + check.number("reserved_connections") +
                              check.number("superuser_reserved_connections");
  if (limit > 0 && clients + extra + taken >= limit) {
    exceeded(
        fmt::format("the server has room for only {} (max_connections={}, {} in use or reserved, 1 "
                    "kept free). Raise max_connections or use fewer clients",
                    limit - std::min(taken + 1, limit), limit, taken));
  }
  for (const std::string whose : {"user", "database"}) {
    clients =
        check.load.clients_in_all() + (whose == "user" ? of_lock.of_user : of_lock.in_database);
    const std::uint64_t own_limit = check.number(whose + "_limit");
    const std::uint64_t used = check.number(whose + "_used");
    const std::uint64_t spare = used > 0 || whose == "database" ? 1 : 0;
    if (own_limit == 0 || clients + extra + used + spare <= own_limit) continue;
    exceeded(
        fmt::format("the {} is limited to {} ({} in use, {} kept free). Raise its CONNECTION LIMIT "
                    "or use fewer clients",
                    whose, own_limit, used, spare));
  }
}

void check_timeout(run_check& check, std::string_view name, std::string_view phase,
                   duration needed) {
  const auto limit = parse_timeout(check.text(name));
  if (!limit || limit->count() == 0 || *limit > needed) return;
  check.warn(fmt::format(
      "{} is {} ms, but this job's {} time can reach {} ms. {}", name, limit->count(), phase,
      needed / std::chrono::milliseconds{1},
      disables_timeout(check.control.link(), name)
          ? "lockmark overrides the timeout for its own sessions, and your application must too"
          : "The server will end sessions that hold locks, so raise the timeout or shorten the "
            "hold time"));
}

void check_timeouts(run_check& check) {
  const demand& load = check.load;
  if (check.about.transactions) {
    check_timeout(check, "idle_in_transaction_session_timeout", "hold", load.longest_hold);
    check_timeout(check, "transaction_timeout", "wait and hold", load.wait + load.longest_hold);
  } else if (check.about.session_locks) {
    check_timeout(check, "idle_session_timeout", "hold", load.longest_hold);
    check_timeout(check, "transaction_timeout", "wait", load.wait);
  } else {
    return;
  }
  check_timeout(check, "statement_timeout", "wait", load.wait);
  check_timeout(check, "lock_timeout", "wait", load.wait);
}

void check_isolation(run_check& check) {
  const std::string level = check.text("default_transaction_isolation");
  if (check.about.sets_isolation) return;
  if (!check.about.writes || (level != "serializable" && level != "repeatable read")) return;
  check.warn(
      fmt::format("default_transaction_isolation is {}. At this level, the server rejects "
                  "conflicting transactions with error 40001, and an application must retry them",
                  level));
}

void check_standbys(run_check& check) {
  const std::string commit = check.text("synchronous_commit");
  if (check.way.hosts().size() == 1 || !check.about.writes || commit.empty()) return;
  const bool waits = commit != "off" && commit != "local";
  if (waits && !check.text("synchronous_standby_names").empty()) return;
  check.warn(
      "replication is asynchronous, so a failover can lose locks and writes that have not "
      "reached a standby");
}

task<bool> read_values(run_check& check, std::string sql, time_point deadline) {
  const answer a = co_await check.control.try_query(std::move(sql), deadline);
  check.values.merge(read_settings(a));
  co_return a.done();
}

task<void> check_settings(run_check& check, time_point deadline) {
  const bool pooled = check.control.link().is_pooled();
  bool allowed = co_await read_values(check, "SHOW ALL", deadline);
  if (!allowed) check.skip("timeouts and max_connections", "allow SHOW ALL");
  check_timeouts(check);
  check_isolation(check);
  check_standbys(check);
  allowed = co_await read_values(check, account_query, deadline);
  if (!allowed) {
    check.skip("the connection limits of the user and the database",
               "grant SELECT on pg_roles and pg_database");
  }
  // A pooler's server connections are available to the run, so they do not count as used.
  if (!pooled) {
    allowed = co_await read_values(
        check, fmt::format(sessions_query, string_constant(check.application_name)), deadline);
    if (!allowed) check.skip("how many connections are in use", "grant SELECT on pg_stat_activity");
  }
  check_connections(check, pooled);
  check.check_descriptors(check.load.clients_in_all());
  if (const std::uint64_t seconds = check.number("password_seconds"); seconds > 0) {
    check.warn(
        fmt::format("the user's password expires in {} s (VALID UNTIL): after that lockmark can "
                    "neither reconnect nor clean up",
                    seconds));
  }
}

// A client keeps a server process to itself only in session mode. This takes no lock, because the
// lock could leak.
task<bool> shares_sessions(run_check& check, control_connection& other, time_point deadline) {
  const std::string sql = "SELECT pg_backend_pid()";
  const std::string first = co_await check.control.try_value(sql, deadline);
  if (first.empty()) {
    check.skip("whether a pooler shares sessions", "grant EXECUTE on pg_backend_pid()");
    co_return false;
  }
  for (int n = 0; n < 2; ++n) {
    const std::string own = co_await check.control.try_value(sql, deadline);
    const std::string others = co_await other.try_value(sql, deadline);
    if ((!own.empty() && own != first) || others == first) co_return true;
  }
  co_return false;
}

// Without leaks a connection holds one lock at a time, which cannot fill the shared lock table.
void report_shared_sessions(run_check& check) {
  constexpr std::string_view remedy =
      "connect directly to the server, use session pooling, or use postgres/advisory_xact";
  const std::uint64_t capacity =
      check.number("max_locks_per_transaction") * check.number("max_connections");
  if (capacity > 0 && check.about.keys > capacity / 4) {
    return check.fail(fmt::format(
        "session-level advisory locks leak behind this pooler, and {} keys could fill the server's "
        "lock table (max_locks_per_transaction allows {} locks in total). Use fewer keys, {}",
        check.about.keys, capacity, remedy));
  }
  check.warn(
      fmt::format("a transaction pooler shares server sessions among clients, so a session-level "
                  "advisory lock can leak or be held by two clients at once. To avoid this, {}",
                  remedy));
}

task<void> check_session_locks(run_check& check, time_point deadline) {
  control_connection other{check.l, check.way, nullptr};
  if (check.control.link().is_pooled()) {
    const bool shared = co_await shares_sessions(check, other, deadline);
    if (shared) co_return report_shared_sessions(check);
  }
  // Some compatible servers accept advisory locks and do nothing.
  const std::string lock = fmt::format("SELECT pg_try_advisory_xact_lock({})",
                                       advisory_id("rehearsal", check.application_name));
  const answer begun = co_await check.control.try_query("BEGIN", deadline);
  if (!begun.done()) co_return;
  const std::string first = co_await check.control.try_value(lock, deadline);
  const std::string second = co_await other.try_value(lock, deadline);
  const bool still_held = !check.control.link().broken();
  co_await check.control.try_query("ROLLBACK", deadline);
  if (first == "t" && second == "t" && still_held) {
    check.warn(
        "the server granted the same advisory lock to two sessions, so advisory locks do not "
        "provide mutual exclusion on this target");
  }
}

task<void> check_transactions(run_check& check, time_point deadline) {
  const answer begun = co_await check.control.try_query("BEGIN", deadline);
  if (begun.done()) {
    co_await check.control.try_query("ROLLBACK", deadline);
  } else if (!begun.sqlstate.empty()) {
    check.fail(fmt::format(
        "the pooler rejects transactions ({}): set pool_mode to transaction or session, or use "
        "postgres/lease_row or postgres/unique_key",
        begun.text));
  }
}

// Calls one of the lock's functions as the lock would. A NULL argument makes it take no lock.
task<bool> reaches_standby(run_check& check, control_connection& session, std::string function,
                           time_point deadline) {
  connection& c = session.link();
  if (check.about.transactions && c.connected()) co_await c.query("BEGIN", deadline);
  if (!c.connected()) co_return false;
  const answer reply = co_await c.query(
      fmt::format("SELECT current_setting('transaction_read_only'), {}(NULL::bigint)", function),
      deadline);
  if (check.about.transactions && c.connected()) co_await c.query("ROLLBACK", deadline);
  co_return reply.done() && reply.at(0, 2).text(0) == "on";
}

// Pgpool-II sends a SELECT to a standby unless it knows that a function in it writes, and a standby
// grants advisory locks too. It picks the standby for each session at random, so this tries
// several, unless the server sees lockmark's own port and so has no proxy in front of it.
task<void> check_advisory_path(run_check& check, time_point deadline) {
  const std::string port = co_await check.control.try_value("SELECT inet_client_port()", deadline);
  if (port == std::to_string(check.control.link().local_port())) co_return;
  constexpr int sessions = 13;
  for (int n = 0; n < sessions && check.l.now() < deadline; ++n) {
    control_connection session{check.l, check.way, nullptr};
    const reached there = co_await session.try_connect(deadline);
    if (there.failed()) co_return;
    for (const std::string& signature : check.about.functions) {
      const std::string function = signature.substr(0, signature.find('('));
      const bool is_misrouted = co_await reaches_standby(check, session, function, deadline);
      if (!is_misrouted) continue;
      co_return check.fail(fmt::format(
          "a proxy sends {}() to a standby, but an advisory lock is local to one server. In "
          "Pgpool-II, add pg_.*advisory.* to write_function_list, or use a lock with a table",
          function));
    }
  }
}

// Finds out by experiment whether a pooler in front of the server breaks a lock.
task<void> check_proxies(run_check& check, time_point deadline) {
  const bool pooled = check.control.link().is_pooled();
  if (check.about.session_locks) co_await check_session_locks(check, deadline);
  if (pooled && check.about.transactions) co_await check_transactions(check, deadline);
  if (!check.about.functions.empty()) {
    co_await check_advisory_path(check, check.l.now() + (deadline - check.l.now()) / 2);
  }
  if (pooled && check.load.clients_in_all() > 1) {
    check.skip("the pooler's pool size",
               fmt::format("the run can occupy {} server connections, so connect as a user that "
                           "has a larger pool and does not share it with an application",
                           check.load.clients_in_all()));
  }
}

}  // namespace

task<std::vector<finding>> check_server(loop& l, route& way, const concerns& about, demand load,
                                        std::string_view application_name, time_point deadline) {
  control_connection c{l, way, nullptr};
  co_await c.connect(deadline);
  run_check check{{.server = way.at().shown()}, l, c, way, about, load, application_name};
  co_await check_settings(check, deadline);
  co_await check_proxies(check, deadline);
  co_return std::move(check.found);
}

task<void> check_publications(control_connection& c, time_point deadline) {
  std::string sql = "SELECT pubname FROM pg_publication WHERE puballtables";
  if (c.link().server_version() >= 150000) {
    sql +=
        " OR oid IN (SELECT pnpubid FROM pg_publication_namespace "
        "JOIN pg_namespace n ON n.oid = pnnspid WHERE nspname = current_schema())";
  }
  const std::string publication = co_await c.try_value(std::move(sql), deadline);
  if (publication.empty()) co_return;
  const std::string slots = co_await c.try_value(
      "SELECT count(*) FROM pg_replication_slots "
      "WHERE plugin = 'pgoutput' AND database = current_database()",
      deadline);
  if (slots == "0") co_return;
  throw usage_error(
      "{}: publication '{}' would include lockmark's table, which would stop logical replication "
      "on subscribers that do not have it; use a database or schema that is not published. Only "
      "an advisory lock in a job without writes needs no table",
      c.link().where().shown(), quotable(publication));
}

}  // namespace lockmark::postgres
