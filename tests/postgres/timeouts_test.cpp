// Server timeouts that are shorter than a hold or a wait.
#include "tests/postgres/environment.hpp"

namespace lockmark::cli {
namespace {

TEST_F(postgres_environment, transaction_timeouts_are_disabled_and_named) {
  words timeouts{"idle_in_transaction_session_timeout", "statement_timeout", "lock_timeout"};
  if (std::stoi(sql("SHOW server_version_num")) >= 170000) {
    timeouts.emplace_back("transaction_timeout");
  }
  for (const std::string& each : timeouts) set_default(each, "700ms");
  const words job{"hold=800ms", "load.clients=1", "stop.samples=2"};
  const ended checks = doctor(url(), "for_update", job);
  const auto pooler = start_pgbouncer("transaction", 10);
  for (const std::string& target : {url(), url(pooler)}) {
    const ended result = run_lock(target, "for_update", job);
    expect_success(result);
    for (const std::string& each : timeouts) {
      EXPECT_THAT(checks.out, HasSubstr(each + " is 700 ms"));
      EXPECT_THAT(result.out, HasSubstr(each + " is 700 ms"));
    }
  }
}

TEST_F(postgres_environment, idle_session_timeout_is_disabled_except_behind_a_pooler) {
  set_default("idle_session_timeout", "1s");
  const words job{"hold=1100ms", "load.clients=1", "stop.samples=2"};
  const ended result = run_lock(url(), "advisory", job);
  expect_success(result);
  EXPECT_THAT(result.out, HasSubstr("idle_session_timeout is 1000 ms"));
  const auto pooler = start_pgbouncer("session", 10);
  EXPECT_THAT(doctor(url(pooler), "advisory", job).out,
              AllOf(HasSubstr("idle_session_timeout"), HasSubstr("The server will end sessions")));
}

}  // namespace
}  // namespace lockmark::cli
