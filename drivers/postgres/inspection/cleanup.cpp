#include "drivers/postgres/inspection/cleanup.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <list>

#include "drivers/postgres/connection/errors.hpp"
#include "drivers/postgres/connection/tables.hpp"
#include "harness/base/backoff.hpp"
#include "harness/base/lists.hpp"

namespace lockmark::postgres {

using namespace std::chrono_literals;

// One statement both identifies and signals a process, so no process id is carried from one server
// to another.
task<bool> terminate_sessions(loop& l, control_connection& c, std::string run,
                              time_point deadline) {
  const std::string name = fmt::format("{}{}", application_name_prefix, run);
  const std::string sessions = fmt::format(
      "FROM pg_stat_activity WHERE application_name = {} AND usename = session_user "
      "AND datname = current_database() AND pid <> pg_backend_pid() "
      "AND pid IN (SELECT pid FROM pg_locks)",
      string_constant(name));
  const time_point give_up = deadline - (deadline - l.now()) / 2;
  for (backoff pause;;) {
    const std::string count = co_await c.try_value("SELECT count(*) " + sessions, deadline);
    if (count.empty() || count == "0") co_return !count.empty();
    if (l.now() >= give_up) {
      throw no_server(fmt::format(
          "{}: sessions with application_name '{}' still hold locks; ask an administrator to "
          "terminate them",
          c.link().where().shown(), name));
    }
    co_await c.try_query("SELECT count(pg_terminate_backend(pid)) " + sessions, deadline);
    co_await l.sleep_until(std::min(give_up, l.now() + pause.next()));
  }
}

task<bool> drop_table(loop& l, control_connection& c, std::string name, std::string run,
                      time_point deadline) {
  const std::string sql = "DROP TABLE " + name;
  answer a = co_await c.query_with_lock_timeout(sql, 100ms, deadline);
  if (!a.unknown && a.sqlstate == state::lock_not_available) {
    co_await terminate_sessions(l, c, std::move(run), deadline);
    a = co_await c.query_with_lock_timeout(sql, (deadline - l.now()) * 9 / 10, deadline);
  }
  if (a.done() || a.sqlstate == state::undefined_table) co_return a.done();
  throw no_server(sentence(c.link().where(), "drop table " + name, a));
}

// Only the session that holds a lock can unlock it. An open transaction keeps a server connection
// out of the pool, so each further client is given another one.
task<void> unlock_leaked(loop& l, control_connection& c, route& way,
                         const std::vector<std::string>& ids, time_point deadline) {
  const std::string leaked = fmt::format(
      "FROM (SELECT (classid::bigint << 32) | objid::bigint AS id, mode, pid FROM pg_locks "
      "WHERE locktype = 'advisory' AND objsubid = 1 AND granted) held "
      "WHERE id = ANY ('{{{}}}'::bigint[])",
      joined(ids));
  const std::string count = "SELECT count(*) " + leaked;
  std::vector<std::string> visit;
  visit.emplace_back("BEGIN");
  // The locks are reentrant, so each is unlocked until that fails.
  visit.push_back(fmt::format(
      "WITH RECURSIVE own AS (SELECT id, mode {} AND pid = pg_backend_pid() UNION ALL "
      "SELECT id, mode FROM own WHERE CASE mode WHEN 'ShareLock' THEN "
      "pg_advisory_unlock_shared(id) ELSE pg_advisory_unlock(id) END) SELECT count(*) FROM own",
      leaked));
  visit.push_back(count);

  std::string remaining = co_await c.try_value(count, deadline);
  if (remaining.empty()) co_return;
  constexpr std::size_t max_visitors = 64;
  const time_point give_up = deadline - (deadline - l.now()) / 2;
  std::list<control_connection> visitors;
  while (remaining != "0" && visitors.size() < max_visitors) {
    const time_point by = std::min(give_up, l.now() + 2s);  // the pool may be empty
    control_connection& visitor = visitors.emplace_back(l, way, nullptr);
    const reached there = co_await visitor.try_connect(by);
    if (there.failed()) break;
    const answer a = co_await visitor.link().batch(visit, {}, by);
    if (a.done()) {
      remaining = a.at(0, 1).text(0);
    } else {
      remaining = co_await c.try_value(count, by);
    }
  }
  for (control_connection& visitor : visitors) {
    if (visitor.link().connected()) co_await visitor.link().query("ROLLBACK", deadline);
  }
  if (remaining == "0") co_return;
  throw no_server(fmt::format(
      "{}: advisory locks of this run remain in the pooler's server connections until it replaces "
      "them (in PgBouncer: RECONNECT)",
      way.at().shown()));
}

}  // namespace lockmark::postgres
