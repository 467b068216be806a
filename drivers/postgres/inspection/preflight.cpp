#include "drivers/postgres/inspection/preflight.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/base/process/descriptors.hpp"
#include "harness/base/process/process.hpp"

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
      return check.warn(problem +
                        ". You can ignore this if the pooler's pool size is within that limit");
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

void check_descriptors(run_check& check) {
  const auto shortage =
      descriptor_shortage("the run needs", check.load.clients_in_all(), descriptor_limit());
  if (shortage) check.found.push_back({true, *shortage, false, client_limit::of_this_machine});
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

}  // namespace

std::string run_check::text(std::string_view name) const {
  const auto known = values.find(name);
  return known == values.end() ? "" : known->second;
}

std::uint64_t run_check::number(std::string_view name) const {
  return whole_number(text(name)).value_or(0);
}

void run_check::fail(std::string_view problem) {
  warn(problem);
  found.back().fatal = true;
}

void run_check::warn(std::string_view problem) {
  found.push_back({.sentence = fmt::format("{}: {}", way.at().shown(), problem)});
}

void run_check::skip(std::string_view check, std::string_view remedy) {
  warn(fmt::format("could not check {}: {}", check, remedy));
  found.back().unchecked = true;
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
  check_descriptors(check);
  if (const std::uint64_t seconds = check.number("password_seconds"); seconds > 0) {
    check.warn(
        fmt::format("the user's password expires in {} s (VALID UNTIL): after that lockmark can "
                    "neither reconnect nor clean up",
                    seconds));
  }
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
