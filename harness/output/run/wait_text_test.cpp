#include "harness/output/run/wait_text.hpp"

#include <gtest/gtest.h>

namespace lockmark::report {
namespace {

TEST(wait_sentence, names_the_slowest_attempts_only_if_they_waited_for_something_else) {
  json content = json::parse(R"({"waits": {"mean_ns": 2000000,
      "all": {"queued": 0.01, "held": 0.29, "releasing": 0, "free": 0.7},
      "slowest": {"queued": 0, "held": 0.9, "releasing": 0, "free": 0.1}}})");
  const std::string usual = "2.0 ms on average: 70 % with the key free, 29 % behind a holder";
  EXPECT_EQ(wait_data(stored::load_run(content))["wait_sentence"],
            usual + "; for the slowest 1 %, 90 % behind a holder");
  content["waits"]["slowest"] = content["waits"]["all"];
  EXPECT_EQ(wait_data(stored::load_run(content))["wait_sentence"], usual);
}

TEST(wait_data, is_empty_for_a_run_of_an_older_format) {
  for (const json& value : wait_data(stored::load_run(json::object())))
    EXPECT_TRUE(value.empty() || value.dump() == R"("")") << value;
}

TEST(wait_data, lists_the_most_frequent_commands_first) {
  const json content = json::parse(R"({"cost_per_acquire": {"grants": 100,
      "server": {"commands": 301, "cmd.del": 100, "cmd.info": 1, "cmd.waitaof": 200}}})");
  EXPECT_EQ(wait_data(stored::load_run(content))["commands_text"], "2.00 waitaof, 1.00 del");
}

}  // namespace
}  // namespace lockmark::report
