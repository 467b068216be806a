// lockmark clean beside other users' data, and behind a pooler.
#include <csignal>

#include "tests/postgres/environment.hpp"

namespace lockmark::cli {
namespace {

TEST_F(postgres_environment, clean_spares_similar_names) {
  sql(fmt::format(R"(
CREATE TABLE a_lockmark_20260101000000cd34_for_update ();
SET ROLE {0};
CREATE TABLE a_{1}_for_update ();
CREATE TABLE a_{1}_for_update_backup ();
CREATE TABLE ax{1}_for_update ();
CREATE TABLE {1}_for_update ();
CREATE TABLE a_lockmark_results_for_update ();
CREATE VIEW a_{1}_unique_key AS SELECT 1;
CREATE SCHEMA archive CREATE TABLE a_{1}_lease_row ();)",
                  name, "lockmark_20260101000000ab12"));
  const ended cleaned = run(folder.path(), {"clean", url(), "--prefix", "a_", "--yes"});
  EXPECT_EQ(cleaned.status, 0) << cleaned.err;
  EXPECT_EQ(sql("SELECT to_regclass('a_lockmark_20260101000000ab12_for_update')"), "");
  EXPECT_EQ(leftovers(), "7");
}

TEST_F(postgres_environment, clean_spares_a_paused_run) {
  program running{
      lockmark(run_arguments(url(), "lease_row", {"stop.duration=5m", "stop.at_most=5m"})),
      folder.path()};
  ASSERT_TRUE(running.says("measuring")) << running.err();
  running.signal(SIGSTOP);
  EXPECT_THAT(run(folder.path(), {"clean", url(), "--yes"}).out, HasSubstr("in progress"));
  running.signal(SIGKILL);
  ASSERT_TRUE(local::eventually([&] {
    return sql("SELECT count(*) FROM pg_stat_activity WHERE usename = '" + name + "'") == "0";
  }));
  EXPECT_EQ(run(folder.path(), {"clean", url(), "--yes"}).status, 0);
  EXPECT_EQ(leftovers(), "0");
}

TEST_F(postgres_environment, clean_sees_the_heartbeat_of_a_run_behind_a_pooler) {
  const auto pooler = start_pgbouncer("statement", 2);
  const words idle{"load.think=1m", "stop.duration=5m", "stop.at_most=5m", "prefix=app:"};
  program running{lockmark(run_arguments(url(pooler), "unique_key", idle)), folder.path()};
  const std::string heartbeats = "FROM pg_class WHERE relname LIKE 'app:%heartbeat'";
  ASSERT_TRUE(local::eventually([&] { return sql("SELECT count(*) " + heartbeats) == "1"; }))
      << running.err();
  const words clean{"clean", url(pooler), "--prefix", "app:", "--yes"};
  EXPECT_THAT(run(folder.path(), clean).out, HasSubstr("in progress"));
  running.signal(SIGKILL);
  running.wait(std::chrono::minutes{1});
  sql("SELECT setval(oid, 1) " + heartbeats);  // saves waiting for the marker to expire
  EXPECT_EQ(run(folder.path(), clean).status, 0);
  EXPECT_EQ(leftovers(), "0");
}

}  // namespace
}  // namespace lockmark::cli
