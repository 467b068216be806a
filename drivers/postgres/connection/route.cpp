#include "drivers/postgres/connection/route.hpp"

#include <fmt/core.h>

#include "drivers/postgres/connection/errors.hpp"

namespace lockmark::postgres {
namespace {

// A pooler answers a login by itself, so its number of the session's process is not the server's.
constexpr const char* who_serves =
    "SELECT pg_is_in_recovery(), current_setting('transaction_read_only'), pg_backend_pid()";

struct server_role {
  bool standby = false;
  bool read_only = false;
  std::uint64_t process = 0;  // 0: unknown, so the session is treated as a pooler's
};

// For a server that denies a function in who_serves, or a proxy that disconnects when it sees one.
task<answer> query_and_reconnect(connection& c, std::string sql, time_point deadline) {
  answer a = co_await c.query(std::move(sql), deadline);
  if (a.unknown == doubt::connection_lost) co_await c.connect(c.where(), deadline);
  co_return a;
}

task<server_role> ask_role_in_parts(connection& c, time_point deadline) {
  server_role role;
  const answer mode =
      co_await query_and_reconnect(c, on_primary("SHOW transaction_read_only"), deadline);
  if (!mode.done()) c.drop();  // a standby would grant advisory locks that exclude nobody
  if (!c.connected()) co_return role;
  role.read_only = mode.at(0, 1).text(0) != "off";
  const answer process =
      co_await query_and_reconnect(c, on_primary("SELECT pg_backend_pid()"), deadline);
  if (process.done()) role.process = process.at(0, 1).number(0);
  co_return role;
}

}  // namespace

task<reached> try_server(connection& c, const endpoint& where, time_point deadline) {
  reached unfit;
  const connect_failure failure = co_await c.connect(where, deadline);
  if (failure.failed()) {
    unfit.why = sentence(where, failure);
    unfit.for_good = is_permanent(failure.sqlstate) && !failure.awaits_password;
    unfit.full = failure.sqlstate == state::too_many_connections;
    co_return unfit;
  }
  const answer a = co_await query_and_reconnect(c, on_primary(who_serves), deadline);
  server_role role;
  if (a.done()) {
    const row r = a.at(0, 3);
    role = {.standby = r.truth(0), .read_only = r.text(1) != "off", .process = r.number(2)};
  } else if (c.connected()) {
    role = co_await ask_role_in_parts(c, deadline);
  }
  if (!c.connected()) {
    unfit.why = sentence(where, "check whether the server is writable", a);
    if (a.unknown == doubt::deadline) unfit.why += " (behind a pooler, check its pool size)";
  } else if (role.standby || role.read_only) {
    unfit.read_only = true;
    unfit.read_only_cause = role.standby ? "it is a standby"
                            : a.done()   ? "default_transaction_read_only is on"
                                         : "transaction_read_only is on";
    unfit.why =
        fmt::format("{}: the server is read-only ({})", where.shown(), unfit.read_only_cause);
    c.quit();
  } else {
    c.note_process(role.process);
  }
  co_return unfit;
}

task<reached> route::reach(loop& l, connection& c, time_point deadline, sql::login_kind kind) {
  return try_hosts(l, 0, kind, deadline, [&c](const endpoint& where, bool, time_point by) {
    return try_server(c, where, by);
  });
}

}  // namespace lockmark::postgres
