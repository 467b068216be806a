// PgBouncer in each of its modes, and one address for several servers.
#include "tests/postgres/environment.hpp"

namespace lockmark::cli {
namespace {

TEST_F(postgres_environment, settings_do_not_leak_to_other_clients_of_a_pooler) {
  set_default("default_transaction_isolation", "serializable");
  set_default("statement_timeout", "30s");
  const auto pooler = start_pgbouncer("transaction", 1);
  const auto session_state = [&] {
    return output_of({"psql", "-XAt", url(pooler), "-c", "SELECT pg_backend_pid()", "-c",
                      "SELECT count(*) FROM pg_prepared_statements", "-c", "SHOW ALL"},
                     folder.path());
  };
  const std::string before = session_state();
  for (const char* lock : {"for_update", "lease_row"}) {
    const ended result = run_lock(url(pooler), lock, {"options.synchronous_commit=off"});
    expect_success(result);
    EXPECT_THAT(result.out, HasSubstr(R"("server.synchronous_commit": "off")"));
  }
  EXPECT_EQ(session_state(), before);
  EXPECT_EQ(leftovers(), "0");
}

TEST_F(postgres_environment, session_pooling_carries_session_locks) {
  const auto pooler = start_pgbouncer("session", 10);
  const ended result = run_lock(url(pooler), "advisory");
  expect_success(result);
  EXPECT_THAT(result.out, Not(HasSubstr("leaks")));
}

TEST_F(postgres_environment, statement_pooling_carries_locks_without_transactions) {
  set_default("default_transaction_isolation", "serializable");
  const auto pooler = start_pgbouncer("statement", 10);
  expect_success(run_lock(url(pooler), "unique_key",
                          {"keys=uniform(10)", "load.clients=8", "load.think=2ms", "hold=1ms"}));
  const ended refused = run_lock(url(pooler), "for_update");
  EXPECT_EQ(refused.status, 2);
  EXPECT_THAT(refused.err, HasSubstr("pool_mode"));
  EXPECT_EQ(leftovers(), "0");
}

TEST_F(postgres_environment, leaked_session_locks_are_limited_and_removed) {
  const auto pooler = start_pgbouncer("transaction", 10);
  const ended refused = run_lock(url(pooler), "advisory", {"keys=uniform(5000)"});
  EXPECT_EQ(refused.status, 2);
  EXPECT_THAT(refused.err, HasSubstr("max_locks_per_transaction"));
  const ended result = run_lock(url(pooler), "advisory",
                                {"keys=uniform(100)", "load.think=1ms", "hold=1ms", "wait=50ms"});
  EXPECT_THAT(result.out, HasSubstr("advisory lock can leak"));
  EXPECT_EQ(leftovers(), "0");
}

TEST_F(postgres_environment, several_servers_behind_one_address_are_detected) {
  const auto second = start_server();
  create_database(second);
  const auto balancer = start_haproxy(second);
  const ended refused = run_lock(url(balancer), "for_update");
  EXPECT_EQ(refused.status, 2);
  EXPECT_THAT(refused.err, HasSubstr("leads to several servers"));
  EXPECT_THAT(doctor(url(balancer), "advisory").out, HasSubstr("leads to several servers"));
  sql("ALTER ROLE " + name + " SET default_transaction_read_only = on", second);
  EXPECT_THAT(run_lock(url(balancer), "for_update").err, HasSubstr("some are read-only"));
  EXPECT_EQ(leftovers(), "0");
  EXPECT_EQ(leftovers(second), "0");
}

}  // namespace
}  // namespace lockmark::cli
