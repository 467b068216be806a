// A real ZooKeeper with custom settings, and shortcuts for running lockmark against it.
#pragma once

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <functional>

#include "deploy/local/testing/test_support.hpp"
#include "drivers/zookeeper/connection/handle.hpp"
#include "tests/support/test_program.hpp"

namespace lockmark::zookeeper {

using arguments = std::vector<std::string>;

class test_server {
 public:
  // May change the first server of the plan, which is ZooKeeper, and add proxies.
  using customizer = std::function<void(local::site&, local::plan&)>;

  // `settings` are lines for zoo.cfg. The server never removes empty containers by itself, so every
  // node that lockmark leaves is visible.
  explicit test_server(const std::string& settings, const customizer& customize = {});

  std::string address(std::size_t server = 0) const;
  std::string url(std::size_t server = 0) const { return "zookeeper://" + address(server); }
  int node_count() const;

  // Runs the lines in ZooKeeper's own command-line client.
  void execute(const arguments& lines) const;
  // Creates persistent nodes, in this order.
  void create(const arguments& paths, const std::string& data = "") const;
  // Runs `action` with this many sessions open, and passes it one of them.
  using session_action = std::function<task<void>(loop&, std::shared_ptr<handle>)>;
  void with_sessions(int count, const session_action& action) const;

 private:
  local::cluster cluster_;
};

// A server with default permissions, shared by the tests of one program.
const test_server& open_server();

// Makes a server accept only the SASL user "app" with the password "secret".
void require_sasl(local::site& where, local::plan& plan);

struct command_result : cli::ended {
  nlohmann::json json;  // run.json, or doctor's report; null if there is none
};

// `settings` are values for --set.
command_result run_job(const std::string& job, const std::string& url, const arguments& settings);
command_result run_briefly(const std::string& url, const arguments& settings = {});
command_result run_doctor(const std::string& url, const arguments& settings = {});
cli::ended run_clean(const std::string& url, const arguments& options);

// The details of doctor's checks that have this status, one per line.
std::string checks_with(const command_result& doctor, std::string_view status);

// Expects a complete run with grants, and no errors, violations or clean-up warning.
void expect_success(const command_result& run);
void expect_refusal(const command_result& run, const std::string& message);

}  // namespace lockmark::zookeeper
