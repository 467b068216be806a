// Shared by the tests against a real server: the server, and a run on it with an administrator's
// connection beside it. A program's first test starts the server (server_fixture_test.cpp).
#pragma once

#include <functional>

#include "drivers/mysql/connection/errors.hpp"
#include "drivers/mysql/mysql.hpp"
#include "drivers/sql/testing/server_fixture.hpp"

namespace lockmark::mysql {

using namespace std::chrono_literals;

// The URL of the server. Its user may also inspect it and change its limits.
std::string target();

// SIGSTOP or SIGCONT, in force on return.
void signal_server(int signal);

using sql::enough;

// One run on a real server, and an administrator's connection beside it.
struct server : sql::server_fixture {
  server() : server_fixture({kinds(), target(), "mysql/for_update"}) {}

  endpoint where = read_servers(target()).hosts[0];
  traffic unused;
  connection admin{l, unused};

  using scene_function = std::function<task<void>(server&)>;

  // Prepares, plays, wipes.
  void play(const scene_function& scene) { run_to_end(l, whole(*this, scene)); }

  static task<void> whole(server& s, scene_function scene) {
    if (!s.admin.connected()) co_await connect_or_throw(s.admin, s.where, s.in(enough));
    co_await s.locks->prepare(s.l, s.in(enough));
    co_await scene(s);
    co_await s.locks->wipe(s.l, s.in(enough));
  }

  // The first cell of the answer to an administrator's query.
  task<std::string> look(std::string sql) {
    const answer a = co_await must(admin, "look", sql, in(enough));
    co_return a.empty() ? "" : std::string{a.at(0).cell(0).value_or("")};
  }

  // A column of the open transactions; InnoDB repeats answers less than 0.1 s old.
  task<std::string> transactions(std::string column) {
    co_await l.sleep_for(150ms);
    co_return co_await look("SELECT " + column + " FROM information_schema.innodb_trx");
  }
};

}  // namespace lockmark::mysql
