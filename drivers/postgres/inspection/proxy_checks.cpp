// Finds out by experiment whether a pooler in front of the server breaks a lock.
#include <fmt/core.h>

#include "drivers/postgres/connection/errors.hpp"
#include "drivers/postgres/inspection/preflight.hpp"

namespace lockmark::postgres {
namespace {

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
// several.
task<void> check_advisory_path(run_check& check, time_point deadline) {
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

}  // namespace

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

}  // namespace lockmark::postgres
