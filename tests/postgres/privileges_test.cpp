// Users with the least privileges, on a server that hides its catalogs.
#include "tests/postgres/environment.hpp"

namespace lockmark::cli {
namespace {

constexpr const char* revoke_introspection = R"(
REVOKE ALL ON pg_settings, pg_locks, pg_stat_activity, pg_stat_database, pg_roles, pg_database,
  pg_publication FROM PUBLIC;
SELECT format('REVOKE ALL ON FUNCTION %s FROM PUBLIC', oid::regprocedure) FROM pg_proc
  WHERE proname ~ 'advisory' OR proname IN ('version', 'pg_is_in_recovery', 'current_setting',
  'set_config', 'pg_terminate_backend', 'pg_current_wal_lsn', 'pg_postmaster_start_time') \gexec
)";

class postgres_privileges : public postgres_environment,
                            public testing::WithParamInterface<const char*> {};

TEST_P(postgres_privileges, the_printed_grants_are_necessary_and_sufficient) {
  sql(
      fmt::format("ALTER DATABASE {0} OWNER TO postgres; REVOKE ALL ON DATABASE {0} FROM PUBLIC;"
                  "CREATE SCHEMA locks; {1}",
                  name, revoke_introspection));
  const std::string target = url() + "?options=-csearch_path%3Dlocks";
  const words prefix{"prefix=app:"};
  ended checks = doctor(target, GetParam(), prefix);
  const auto grants = nlohmann::json::parse(checks.out).at("permissions").get<words>();
  ASSERT_EQ(grants.size(), 2U);
  for (const std::string& grant : grants) {
    EXPECT_NE(checks.status, 0) << "without " << grant;
    sql(grant);
    checks = doctor(target, GetParam(), prefix);
  }
  EXPECT_EQ(checks.status, 0) << checks.out;
  EXPECT_THAT(checks.out, HasSubstr("grant SELECT on pg_stat_activity"));
  const ended result = run_lock(target, GetParam(), prefix);
  expect_success(result);
  EXPECT_THAT(result.out, Not(HasSubstr("transactions_committed")));
  EXPECT_EQ(leftovers(), "0");
}

INSTANTIATE_TEST_SUITE_P(locks, postgres_privileges,
                         testing::Values("advisory", "advisory_shared", "advisory_xact",
                                         "for_update", "unique_key", "lease_row"));

TEST_F(postgres_environment, a_session_that_cannot_be_identified_still_works) {
  sql(fmt::format("{}REVOKE ALL ON FUNCTION pg_backend_pid FROM PUBLIC", revoke_introspection));
  set_default("default_transaction_isolation", "serializable");
  expect_success(run_lock(url(), "for_update"));
  EXPECT_EQ(leftovers(), "0");
}

}  // namespace
}  // namespace lockmark::cli
