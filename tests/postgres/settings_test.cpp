// Servers with unusual defaults, limits and replication.
#include "tests/postgres/environment.hpp"

namespace lockmark::cli {
namespace {

TEST_F(postgres_environment, stricter_isolation_defaults_strand_no_lock) {
  const words hotspot{"keys=hotspot(1000, 0.01, 0.9)", "load.clients=8", "load.think=2ms",
                      "hold=1ms"};
  set_default("default_transaction_isolation", "serializable");
  const ended result = run_lock(url(), "unique_key", hotspot);
  expect_success(result);
  EXPECT_THAT(result.out, HasSubstr(R"("server.default_transaction_isolation": "serializable")"));
  set_default("default_transaction_isolation", "repeatable read");
  expect_success(run_lock(url(), "lease_row", hotspot));
}

TEST_F(postgres_environment, syntax_and_display_defaults_do_not_matter) {
  set_default("standard_conforming_strings", "off");
  set_default("TimeZone", "Pacific/Kiritimati");
  set_default("DateStyle", "German");
  set_default("client_min_messages", "debug5");
  expect_success(run_lock(url(), "lease_row", {R"(prefix=A'b"c\d%)"}));
  EXPECT_EQ(leftovers(), "0");
}

TEST_F(postgres_environment, a_read_only_default_is_overridden_only_on_request) {
  set_default("default_transaction_read_only", "on");
  const ended refused = run_lock(url(), "unique_key");
  EXPECT_EQ(refused.status, 2);
  EXPECT_THAT(refused.err, HasSubstr("default_transaction_read_only"));
  expect_success(run_lock(url() + "?options=-cdefault_transaction_read_only%3Doff", "unique_key"));
}

TEST_F(postgres_environment, a_run_stays_below_connection_limits) {
  EXPECT_THAT(run_lock(url(), "for_update", {"load.clients=18"}).err,
              HasSubstr("max_connections=40"));
  sql("ALTER ROLE " + name + " CONNECTION LIMIT 9");
  const ended refused = run_lock(url(), "for_update", {"load.clients=4"});
  EXPECT_EQ(refused.status, 2);
  EXPECT_THAT(refused.err, HasSubstr("user is limited to 9"));
  expect_success(run_lock(url(), "for_update"));
  EXPECT_EQ(leftovers(), "0");
}

TEST_F(postgres_environment, an_expiring_password_is_named) {
  sql(fmt::format("ALTER ROLE {} VALID UNTIL '{}'", name, sql("SELECT now() + '10 min'")));
  EXPECT_THAT(doctor(url(), "advisory").out, HasSubstr("VALID UNTIL"));
}

TEST_F(postgres_environment, a_table_is_never_sent_to_a_logical_subscriber) {
  sql("CREATE PUBLICATION everything FOR ALL TABLES");
  expect_success(run_lock(url(), "unique_key"));  // DELETE needs a replica identity
  sql("SELECT pg_create_logical_replication_slot('subscriber', 'pgoutput')");
  const ended refused = run_lock(url(), "unique_key");
  EXPECT_EQ(refused.status, 2);
  EXPECT_THAT(refused.err, HasSubstr("publication 'everything'"));
  EXPECT_EQ(leftovers(), "0");
  sql("SELECT pg_drop_replication_slot('subscriber')");
}

}  // namespace
}  // namespace lockmark::cli
