// libpq's environment variables and service files.
#include <fstream>

#include "tests/postgres/environment.hpp"

namespace lockmark::cli {
namespace {

class postgres_variables : public postgres_environment {
 protected:
  ended run_with(words variables, const std::string& target) const {
    variables.insert(variables.begin(), "/usr/bin/env");
    const words command = lockmark(run_arguments(target, "advisory"));
    variables.insert(variables.end(), command.begin(), command.end());
    return program{variables, folder.path()}.wait(std::chrono::minutes{2});
  }
  words service(const std::string& lines) const {
    std::ofstream{folder / "services"} << "[production]\n" << lines << "\n";
    return {"PGSERVICEFILE=" + (folder / "services").string(), "PGSERVICE=production"};
  }
};

TEST_F(postgres_variables, requested_security_is_never_dropped) {
  const std::vector<std::pair<words, std::string>> cases{
      {{"PGSSLMODE=require"}, "sslmode=require"},
      {{"PGREQUIRESSL=1"}, "sslmode=require"},
      {{"PGSSLROOTCERT=system"}, "sslmode=verify-full"},
      {service("sslmode=verify-ca"), "sslmode=verify-ca"},
      {{"PGSSLMODE=yes"}, "PGSSLMODE"},
      {{"PGCHANNELBINDING=require"}, "channel binding"},
      {{"PGGSSENCMODE=require"}, "GSSAPI"},
      {{"PGREQUIREAUTH=gss"}, "PG"},
      {{"PGSERVICE=missing"}, "PGSERVICE"}};
  for (const auto& [variables, message] : cases) {
    const ended refused = run_with(variables, url());
    EXPECT_EQ(refused.status, 2) << variables[0];
    EXPECT_THAT(refused.err, AllOf(HasSubstr(message), Not(HasSubstr("s3cret"))));
  }
}

TEST_F(postgres_variables, the_url_takes_precedence) {
  expect_success(run_with({"PGSSLMODE=require", "PGUSER=nobody", "PGHOSTADDR=127.0.0.2"},
                          url() + "?sslmode=disable"));
}

TEST_F(postgres_variables, they_configure_tls) {
  const auto server = local::cluster::start("postgres-tls");  // accepts only TLS
  const std::string target = server.target().substr(0, server.target().find('?'));
  const std::string authority = server.directory() + "/postgres/ca.pem";
  expect_success(run_with({}, target));
  EXPECT_THAT(run_with({"PGSSLMODE=disable"}, target).err, HasSubstr("pg_hba.conf"));
  EXPECT_THAT(run_with({"PGSSLMODE=verify-full"}, target).err, HasSubstr("certificate"));
  expect_success(run_with({"PGSSLMODE=verify-full", "PGSSLROOTCERT=" + authority}, target));
  expect_success(run_with({"PGCHANNELBINDING=require"}, target));
  expect_success(run_with(service("sslmode=verify-ca\nsslrootcert=" + authority), target));
}

TEST_F(postgres_variables, local_servers_ignore_them) {
  words variables = service("gssencmode=require\nhostaddr=127.0.0.2");
  variables.insert(variables.end(),
                   {"PGSSLMODE=require", "PGCHANNELBINDING=require", "PGPASSWORD=wrong",
                    "PGREQUIREAUTH=gss", "PGOPTIONS=-cdefault_transaction_read_only=on"});
  expect_success(run_with(variables, "local:postgres"));
}

}  // namespace
}  // namespace lockmark::cli
