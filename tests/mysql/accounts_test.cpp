// Accounts with few privileges, connection limits, hourly quotas or expired passwords.
#include <sstream>

#include "tests/mysql/environment.hpp"

namespace lockmark::mysql {
namespace {

using accounts = environment;

TEST_F(accounts, the_printed_grant_is_sufficient_and_minimal) {
  const std::string prefix = "prefix=a`p'p:";
  for (const lock_kind& kind : kinds()) {
    SCOPED_TRACE(kind.name);
    sql("REVOKE ALL PRIVILEGES, GRANT OPTION FROM app");
    const json refused = doctor(kind.name, {"--set", prefix});
    EXPECT_NE(details(refused, "failed"), "");
    ASSERT_EQ(refused.at("permissions").size(), 1U);
    const auto line = refused.at("permissions")[0].get<std::string>();
    sql(line);
    const json allowed = doctor(kind.name, {"--set", prefix});
    EXPECT_EQ(details(allowed, "failed") + details(allowed, "unchecked"), "");
    expect_clean_run(kind.name, {prefix});

    const std::size_t start = line.find(' ');
    std::istringstream list{line.substr(start, line.find(" ON ") - start)};
    for (std::string privilege; std::getline(list, privilege, ',');) {
      if (kind.name == "mysql/for_update" && privilege == " UPDATE") continue;  // for MySQL only
      sql(fmt::format("{} REVOKE{} ON `app\\_db`.* FROM app", line, privilege));
      EXPECT_NE(details(doctor(kind.name), "failed"), "") << privilege;
      EXPECT_EQ(tables(), "") << privilege;
    }
  }
}

TEST_F(accounts, create_without_drop_creates_nothing) {
  sql("REVOKE DROP ON app_db.* FROM app");
  const cli::ended e = cli::run(dir.path(), run_command("mysql/for_update", {}));
  EXPECT_EQ(e.status, 2);
  EXPECT_THAT(
      e.err, AllOf(HasSubstr("lacks DROP"), HasSubstr("GRANT "), Not(HasSubstr("lockmark clean"))));
  EXPECT_EQ(tables(), "");
}

TEST_F(accounts, an_existing_shared_table_needs_no_ddl_and_keeps_its_rows) {
  const arguments shared{"--set", "options.table=shedlock"};
  EXPECT_EQ(details(doctor("mysql/shedlock", shared), "failed"), "");
  sql("REVOKE CREATE, DROP ON app_db.* FROM app; "
      "INSERT INTO app_db.shedlock VALUES ('k0', '2001-01-01', '2001-01-01', 'host')");
  EXPECT_EQ(details(doctor("mysql/shedlock", shared), "failed"), "");
  EXPECT_EQ(sql("SELECT name FROM app_db.shedlock"), "k0");
}

TEST_F(accounts, a_run_that_would_exhaust_a_limit_is_refused) {
  const std::pair<std::string, int> limits[] = {{"max_user_connections", 6},
                                                {"MAX_QUERIES_PER_HOUR", 100},
                                                {"MAX_UPDATES_PER_HOUR", 40},
                                                {"MAX_CONNECTIONS_PER_HOUR", 20}};
  for (const auto& [name, limit] : limits) {
    reset(first_server());
    sql(fmt::format("ALTER USER app WITH {} {}; FLUSH USER_RESOURCES", name, limit));
    const cli::ended e = cli::run(dir.path(), run_command("mysql/unique_key", {}));
    EXPECT_EQ(e.status, 2);
    EXPECT_THAT(e.err, AllOf(HasSubstr(name), Not(HasSubstr("error 1226"))));
    EXPECT_EQ(tables(), "");
  }
}

// The few grants fit the estimate, but the retries do not.
TEST_F(accounts, a_run_stops_before_retries_exhaust_an_hourly_quota) {
  sql("ALTER USER app WITH MAX_QUERIES_PER_HOUR 2000; FLUSH USER_RESOURCES");
  const cli::ended e = cli::run(
      dir.path(), run_command("mysql/unique_key", {"hold=500ms", "wait=500ms", "stop.duration=40s",
                                                   "stop.at_most=40s"}));
  EXPECT_THAT(e.out + e.err, AllOf(HasSubstr("may have used"), Not(HasSubstr("error 1226"))));
  EXPECT_EQ(tables(), "");
}

TEST_F(accounts, an_expired_password_is_named) {
  sql("ALTER USER app PASSWORD EXPIRE");
  for (const char* disconnect : {"0", "1"}) {
    set_global("disconnect_on_expired_password", disconnect);
    EXPECT_THAT(details(doctor("mysql/for_update"), "failed"), HasSubstr("'app' has expired"));
  }
}

}  // namespace
}  // namespace lockmark::mysql
