// A real MariaDB with a fresh database and account for each test.
#pragma once

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "deploy/local/testing/test_support.hpp"
#include "drivers/mysql/connection/errors.hpp"
#include "drivers/mysql/mysql.hpp"
#include "harness/base/async/scope.hpp"
#include "tests/support/test_program.hpp"

namespace lockmark::mysql {

using namespace std::chrono_literals;
using nlohmann::json;
using testing::AllOf;
using testing::AnyOf;
using testing::HasSubstr;
using testing::Not;
using arguments = std::vector<std::string>;

inline const local::cluster& first_server() {
  static const auto server = local::cluster::start("mysql");
  return server;
}

// Runs statements as root and returns their output without the final newline.
inline std::string sql(const std::string& text, const local::cluster& on = first_server()) {
  const cli::scratch dir;
  std::string output = cli::output_of(
      {"env", "-C", on.directory(), "mariadb", "--no-defaults", "--user=root",
       "--socket=mariadb/data/mariadb.sock", "--skip-column-names", "--execute=" + text},
      dir.path());
  while (output.ends_with('\n')) output.pop_back();
  return output;
}

// The details of doctor's checks that have this status.
inline std::string details(const json& report, const std::string& status) {
  std::string all;
  for (const json& check : report.at("checks")) {
    if (check.at("status") == status) all += check.at("detail").get<std::string>() + "\n";
  }
  return all;
}

struct environment : testing::Test {
  environment() { reset(first_server()); }
  ~environment() override {
    if (!restore.empty()) sql(restore);
  }

  static void reset(const local::cluster& on) {
    sql("CREATE OR REPLACE DATABASE app_db; CREATE OR REPLACE USER app IDENTIFIED BY 'hunter2'; "
        "GRANT ALL ON app_db.* TO app",
        on);
  }

  // Sets a global variable until the end of the test.
  void set_global(const std::string& name, const std::string& value) {
    sql(fmt::format("SET GLOBAL {}={}", name, value));
    restore += fmt::format("SET GLOBAL {}=DEFAULT;", name);
  }

  static std::string url_at(int port) {
    return fmt::format("mysql://app:hunter2@127.0.0.1:{}/app_db", port);
  }
  static std::string tables(const local::cluster& on = first_server()) {
    return sql("SET sql_select_limit=100; SHOW TABLES FROM app_db", on);
  }

  json doctor(std::string_view lock, arguments more = {}) const {
    more.insert(more.begin(), {"doctor", url, "--lock", std::string{lock}, "--format", "json"});
    const cli::ended e = cli::run(dir.path(), more);
    EXPECT_THAT(e.out + e.err, Not(HasSubstr("hunter2")));
    return json::parse(e.out);
  }

  // The command of a light run with four clients; `settings` override its job keys.
  arguments run_command(std::string_view lock, const arguments& settings) const {
    std::filesystem::remove_all(dir / "runs");
    arguments all{"run",    "contended",       "--on",  url,
                  "--lock", std::string{lock}, "--out", (dir / "runs").string()};
    arguments keys{"load.instances=2", "load.clients=2",  "warmup=0s",       "floor=0s",
                   "wait=20s",         "stop.samples=20", "stop.duration=0s"};
    keys.insert(keys.end(), settings.begin(), settings.end());
    for (const std::string& key : keys) all.insert(all.end(), {"--set", key});
    return all;
  }
  json result() const { return cli::read_json(cli::only_folder(dir / "runs") / "run.json"); }

  json expect_clean_run(std::string_view lock, const arguments& settings = {}) const {
    const cli::ended e = cli::run(dir.path(), run_command(lock, settings));
    SCOPED_TRACE(e.out + e.err);
    EXPECT_TRUE(passed_or_noisy(e));
    json r = result();
    EXPECT_EQ(r["run"]["status"], "complete");
    EXPECT_EQ(r["verdict"]["violations"], 0);
    EXPECT_GT(r["counts"]["granted"], 0);
    EXPECT_EQ(r["counts"]["unavailable"], 0);
    EXPECT_EQ(r["cost_per_acquire"]["reconnects"], 0);
    EXPECT_EQ(tables(), "");
    return r;
  }

  // For tests that call the driver directly.
  static std::unique_ptr<driver> make(const lock_kind& kind, const std::string& target) {
    driver_setup setup{target, {"20261225101500ab12", {"k0"}}, {}};
    for (const lock_option& o : kind.options) setup.options[std::string{o.name}] = o.preset;
    return kind.make(setup);
  }
  time_point deadline() const { return l.now() + 20s; }
  request within(duration wait) const { return {.deadline = l.now() + wait, .grace = 20s}; }
  std::unique_ptr<session> open(driver& d) {
    instance who{.id = "i"};
    who.on_error = [this](std::string_view text) { errors.append(text) += '\n'; };
    return finish(d.open(l, who, deadline()));
  }
  template <class T>
  static task<void> store(task<T> call, std::vector<T>& into) {
    T value = co_await std::move(call);
    into.push_back(std::move(value));
  }
  template <class T>
  T finish(task<T> call) {
    std::vector<T> value;
    run_to_end(l, store(std::move(call), value));
    return std::move(value.at(0));
  }
  void finish(task<void> call) { run_to_end(l, std::move(call)); }

  std::string url = url_at(first_server().servers()[0].port);
  std::string restore;
  std::string errors;  // reported by sessions
  cli::scratch dir;
  real_clock clock;
  loop l{clock};
};

}  // namespace lockmark::mysql
