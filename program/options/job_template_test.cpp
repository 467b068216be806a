// --clients is the total, whatever else sets the instances.
#include "runner/jobs/job_template.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/base/errors.hpp"

namespace lockmark::cli {
namespace {

// "INSTANCES x CLIENTS", or the error.
std::string client_layout(const std::string& clients, const std::vector<std::string>& set,
                          const job_changes& changes = {}) {
  command_options given;
  given.load.clients = clients;
  given.set = set;
  try {
    const config::job job = job_template("contended").resolve(given, changes);
    return std::to_string(job.instances) + " x " + std::to_string(job.clients);
  } catch (const usage_error& e) {
    return e.what();
  }
}

TEST(clients_option, is_spread_over_the_instances_that_are_set) {
  EXPECT_EQ(client_layout("4", {"load.instances=2"}), "2 x 2");
  EXPECT_EQ(client_layout("16", {"load.instances=3", "load.instances=8"}), "8 x 2");
  EXPECT_EQ(client_layout("6", {"load.clients=3"}), "2 x 3");
  EXPECT_EQ(client_layout("6", {"load.instances=2", "load.clients=3"}), "2 x 3");
  EXPECT_EQ(client_layout("8", {}, {.overrides = {"load.instances=1"}}), "1 x 8");
}

TEST(clients_option, reduces_the_instances_of_the_job_to_a_divisor) {
  EXPECT_EQ(client_layout("6", {}), "3 x 2");
  EXPECT_EQ(client_layout("4", {"load.instances=2"}, {.defaults = {"participants=4"}}), "2 x 2");
}

TEST(clients_option, is_refused_if_the_settings_rule_it_out) {
  using testing::HasSubstr;
  EXPECT_THAT(client_layout("5", {"load.instances=2"}), HasSubstr("use a multiple of 2"));
  EXPECT_THAT(client_layout("2", {"load.instances=4"}), HasSubstr("load.instances=4"));
  EXPECT_THAT(client_layout("6", {"load.clients=9"}), HasSubstr("load.clients=9"));
  EXPECT_THAT(client_layout("8", {"load.instances=2", "load.clients=2"}),
              HasSubstr("make 4 clients, not 8"));
}

}  // namespace
}  // namespace lockmark::cli
