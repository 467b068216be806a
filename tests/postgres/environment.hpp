// A fixture with a new database and user on a PostgreSQL server that all tests share.
#pragma once

#include <fmt/core.h>
#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "deploy/local/ask.hpp"
#include "deploy/local/cluster.hpp"
#include "tests/support/test_program.hpp"

namespace lockmark::cli {

using words = std::vector<std::string>;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

class postgres_environment : public testing::Test {
 protected:
  postgres_environment();

  // Starts another server, or a proxy in front of the shared one.
  static local::cluster start_server();
  local::cluster start_pgbouncer(std::string_view mode, int pool_size) const;
  static local::cluster start_haproxy(const local::cluster& second_server);

  static const local::cluster& shared_server();
  void create_database(const local::cluster& server) const;
  std::string url(const local::cluster& server = shared_server()) const;

  // Runs statements in this test's database as the superuser, and returns their trimmed output.
  std::string sql(const std::string& statements,
                  const local::cluster& server = shared_server()) const;
  void set_default(std::string_view setting, std::string_view value) const;
  // The number of relations with "lockmark" in their names, and of advisory locks.
  std::string leftovers(const local::cluster& server = shared_server()) const;

  // A short run of four clients on one key. `settings` are job keys, as for --set.
  words run_arguments(const std::string& target, const std::string& lock,
                      const words& settings = {}) const;
  ended run_lock(const std::string& target, const std::string& lock,
                 const words& settings = {}) const;
  ended doctor(const std::string& target, const std::string& lock,
               const words& settings = {}) const;
  // The run completed, and no call failed or timed out.
  static void expect_success(const ended& result);

  std::string name;  // of the database and of its owner
  scratch folder;
};

}  // namespace lockmark::cli
