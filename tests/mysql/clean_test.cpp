// Finding and removing the tables of earlier runs.
#include "drivers/mysql/backend.hpp"
#include "harness/api/server_admin.hpp"
#include "tests/mysql/environment.hpp"

namespace lockmark::mysql {
namespace {

using cleaning = environment;

TEST_F(cleaning, similar_names_survive) {
  for (const char* name :
       {"a_lockmark_results", "a_lockmark_20261225101500ab12_notes",
        "a_lockmark_20261225101500ab12_shedlock_old", "a_lockmark_prod_shedlock",
        "axlockmark_20261225101500ab12_shedlock", "lockmark_20261225101500ab12_shedlock"}) {
    sql(fmt::format("CREATE TABLE app_db.{} (a INT)", name));
  }
  sql("CREATE VIEW app_db.a_lockmark_20261225101500ab12_unique_key AS SELECT 1");
  const std::string foreign = tables();
  sql("CREATE TABLE app_db.a_lockmark_20261225101500ab12_shedlock (name INT)");
  const cli::ended e = cli::run(dir.path(), {"clean", url, "--prefix", "a_", "--yes"});
  EXPECT_EQ(e.status, 0) << e.err;
  EXPECT_EQ(tables(), foreign);
}

TEST_F(cleaning, removes_the_table_of_every_lock_but_not_from_a_replica) {
  for (const lock_kind& kind : kinds()) finish(make(kind, url)->prepare(l, deadline()));
  sql("GRANT ALL ON *.* TO app");
  set_global("read_only", "1");
  const auto admin = make_admin(l, {url, {"other", {}}, {}});
  EXPECT_THROW(finish(admin->remove_run("20261225101500ab12", deadline())), no_server);
  EXPECT_NE(tables(), "");
  sql("SET GLOBAL read_only=0");
  finish(admin->remove_run("20261225101500ab12", deadline()));
  EXPECT_EQ(tables(), "");
}

TEST_F(cleaning, a_marker_or_a_locked_row_shows_a_run_in_progress) {
  const auto d = make(for_update(), url);
  finish(d->prepare(l, deadline()));
  const auto is_abandoned = [&] {
    const auto observer = make_admin(l, {url, {"other", {}}, {}});
    return finish(observer->list_runs(deadline())).at(0).marker == run_marker::absent;
  };
  const auto admin = make_admin(l, {url, {"20261225101500ab12", {}}, {}});
  for (int i = 0; i < 2; ++i) {  // the second heartbeat has to reconnect
    finish(admin->heartbeat(deadline()));
    EXPECT_FALSE(is_abandoned());
    sql("KILL USER app");
    EXPECT_TRUE(local::eventually(is_abandoned));
  }
  const auto s = open(*d);
  ASSERT_TRUE(finish(s->acquire(within(20s))).done());
  EXPECT_FALSE(is_abandoned());
  finish(s->close());
}

}  // namespace
}  // namespace lockmark::mysql
