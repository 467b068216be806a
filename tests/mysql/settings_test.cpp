// Servers whose settings differ from the defaults.
#include "tests/mysql/environment.hpp"

namespace lockmark::mysql {
namespace {

using server_settings = environment;

TEST_F(server_settings, every_lock_works_with_unusual_defaults) {
  const std::pair<std::string, std::string> defaults[] = {
      {"autocommit", "0"},
      {"completion_type", "'RELEASE'"},
      {"sql_mode", "'ORACLE,ANSI,EMPTY_STRING_IS_NULL,NO_BACKSLASH_ESCAPES'"},
      {"sql_safe_updates", "1"},
      {"sql_select_limit", "0"},
      {"innodb_lock_wait_timeout", "0"},
      {"default_storage_engine", "MyISAM"},
      {"innodb_force_primary_key", "1"},
      {"innodb_snapshot_isolation", "1"},
      {"time_zone", "'+09:00'"},
      {"tx_isolation", "'SERIALIZABLE'"},
      {"tx_read_only", "1"},
      {"init_connect", "'SET character_set_results=utf16; START TRANSACTION'"}};
  for (const auto& [name, value] : defaults) set_global(name, value);
  for (const lock_kind& kind : kinds()) {
    EXPECT_EQ(details(doctor(kind.name), "failed"), "") << kind.name;
    expect_clean_run(kind.name);
  }
  for (const char* lock : {"mysql/for_update", "mysql/atomic_update", "mysql/get_lock"}) {
    expect_clean_run(lock, {"resource.write=locked"});
  }
  expect_clean_run("mysql/for_update", {"options.rows=on_demand"});
  expect_clean_run("mysql/shedlock", {"options.time=client"});
}

TEST_F(server_settings, locks_work_at_the_lowest_isolation_level) {
  set_global("tx_isolation", "'READ-UNCOMMITTED'");
  for (const char* lock : {"mysql/for_update", "mysql/unique_key", "mysql/optimistic_version"}) {
    expect_clean_run(lock);
  }
}

TEST_F(server_settings, the_sweeper_commits_without_autocommit) {
  set_global("autocommit", "0");
  cli::program p{cli::lockmark(run_command("mysql/unique_key", {"stop.duration=15s"})), dir.path()};
  ASSERT_TRUE(p.says("measuring")) << p.err();
  const std::string table = "app_db." + tables();
  sql("INSERT INTO " + table + " VALUES ('old', '2001-01-01'); COMMIT");
  EXPECT_TRUE(local::eventually(
      [&] { return sql("SELECT COUNT(*) FROM " + table + " WHERE name='old'") == "0"; }));
}

TEST_F(server_settings, short_timeouts_are_overridden_and_named) {
  const arguments timeouts{"wait_timeout", "idle_transaction_timeout",
                           "idle_readonly_transaction_timeout", "innodb_lock_wait_timeout",
                           "max_statement_time"};
  for (const std::string& name : timeouts) set_global(name, "1");
  const std::string warnings =
      details(doctor("mysql/for_update", {"--hold", "2s", "--wait", "5s"}), "warning");
  const json r =
      expect_clean_run("mysql/for_update", {"hold=1500ms", "load.clients=1", "stop.samples=2"});
  for (const std::string& name : timeouts) {
    EXPECT_THAT(warnings, HasSubstr(": " + name + " is 1 s"));
    EXPECT_THAT(r.dump(), HasSubstr(": " + name + " is 1 s"));
  }
  EXPECT_THAT(warnings, Not(HasSubstr("could not override")));
  EXPECT_EQ(details(doctor("mysql/for_update"), "warning"), "");
}

TEST_F(server_settings, a_read_only_period_is_an_outage_with_back_off) {
  for (const lock_kind& kind : {for_update(), get_lock(), optimistic_version()}) {
    const auto d = make(kind, url);
    finish(d->prepare(l, deadline()));
    const auto s = open(*d);
    set_global("read_only", "1");
    errors.clear();
    if (kind.has.has(feature::optimistic)) {
      ASSERT_TRUE(finish(s->acquire(within(20s))).done());
      EXPECT_TRUE(finish(s->release(within(20s))).refused(refusal::unavailable));
    }
    const time_point start = l.now();
    for (int i = 0; i < 7; ++i) {
      EXPECT_TRUE(finish(s->acquire(within(20s))).refused(refusal::unavailable));
    }
    EXPECT_GE(l.now() - start, 5ms + 10ms + 20ms + 40ms + 80ms);
    EXPECT_THAT(errors, HasSubstr("read_only"));
    EXPECT_FALSE(finish(d->counters(l, deadline())).empty());
    sql("SET GLOBAL read_only=0");
    EXPECT_TRUE(finish(s->acquire(within(20s))).done());
    finish(s->close());
  }
}

TEST_F(server_settings, a_failing_init_connect_is_named) {
  set_global("init_connect", "'SELECT * FROM missing'");
  EXPECT_THAT(details(doctor("mysql/get_lock"), "failed"), HasSubstr("init_connect"));
}

TEST_F(server_settings, an_enforced_engine_without_row_locks_leaves_no_table) {
  set_global("enforce_storage_engine", "MyISAM");
  EXPECT_THAT(details(doctor("mysql/for_update"), "failed"), HasSubstr("cannot create table"));
  EXPECT_EQ(tables(), "");
  set_global("sql_mode", "''");  // the server now substitutes its engine silently
  EXPECT_THAT(details(doctor("mysql/for_update"), "failed"), HasSubstr("with the InnoDB engine"));
  EXPECT_EQ(cli::run(dir.path(), run_command("mysql/for_update", {})).status, 2);
  EXPECT_EQ(tables(), "");
}

TEST_F(server_settings, preferred_tls_accepts_a_server_without_tls) {
  url += "?sslmode=prefer";
  EXPECT_EQ(details(doctor("mysql/get_lock"), "failed"), "");
}

TEST_F(server_settings, a_unix_socket_works) {
  const std::filesystem::path socket = dir / "s";
  std::filesystem::create_symlink(sql("SELECT CONCAT(@@datadir, @@socket)"), socket);
  std::string host;
  for (const char c : socket.string()) host += c == '/' ? "%2F" : std::string(1, c);
  url = "mysql://app:hunter2@" + host + "/app_db";
  EXPECT_EQ(details(doctor("mysql/for_update"), "failed"), "");
}

}  // namespace
}  // namespace lockmark::mysql
