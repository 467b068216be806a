// Shared by the tests against a real server: the server, and a run on it with an administrator's
// connection beside it. A program's first test starts the server (server_fixture_test.cpp).
#pragma once

#include <functional>

#include "drivers/postgres/connection/errors.hpp"
#include "drivers/postgres/postgres.hpp"
#include "drivers/sql/testing/server_fixture.hpp"

namespace lockmark::postgres {

using namespace std::chrono_literals;

// The URL of the server. Its user may also inspect it and change its limits.
std::string target();

// SIGSTOP or SIGCONT to all of its processes, in force on return.
void signal_server(int signal);
// Ends it and starts it again, with its data.
void restart_server();

using sql::enough;

// One run on a real server, and an administrator's connection beside it.
struct server : sql::server_fixture {
  server() : server_fixture({kinds(), target(), "postgres/advisory", 10s}) {}

  endpoint where = read_servers(target())[0];
  traffic unused;
  connection admin{l, unused};

  using scene_function = std::function<task<void>(server&)>;

  // Prepares, plays, wipes.
  void play(const scene_function& scene) { run_to_end(l, whole(*this, scene)); }

  static task<void> whole(server& s, scene_function scene) {
    co_await connect_or_throw(s.admin, s.where, s.in(enough));
    co_await s.locks->prepare(s.l, s.in(enough));
    co_await scene(s);
    co_await s.locks->wipe(s.l, s.in(enough));
    const std::string left = co_await s.look(
        "SELECT count(*) FROM pg_class WHERE relname LIKE 'lockmark\\_" + s.run.run + "%'");
    EXPECT_EQ(left, "0");
  }

  // The first cell of the answer to an administrator's query.
  task<std::string> look(std::string sql) {
    const answer a = co_await must(admin, "look", sql, in(enough));
    co_return a.empty() ? "" : std::string{a.at(0, 1).cell(0).value_or("")};
  }

  // Advisory locks that are held, or waited for.
  task<std::string> advisory_locks(bool held) {
    return look(std::string{"SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND "} +
                (held ? "granted" : "NOT granted"));
  }
  task<std::string> open_transactions() {
    return look("SELECT count(*) FROM pg_stat_activity WHERE state LIKE 'idle in transaction%'");
  }
};

}  // namespace lockmark::postgres
