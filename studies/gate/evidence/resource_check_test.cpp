#include "studies/gate/evidence/resource_check.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace lockmark::gate {
namespace {

struct connecting {
  int at_start = 0;       // in the first block of a process
  int in_each_block = 0;  // and never closed
  int by_others = 0;      // in the very first block
};

// Four processes of four blocks for each side, with 8 clients.
std::string failure_with(connecting baseline, connecting candidate, const char* loop = "closed") {
  resource_check check;
  for (int block = 0; block < 16; ++block) {
    const auto run_of = [&](const connecting& side) {
      const int opened = (block % 4 == 0 ? side.at_start : 0) + side.in_each_block +
                         (block == 0 ? side.by_others : 0);
      nlohmann::ordered_json content;
      content["run"] = {{"id", std::to_string(block / 4)},
                        {"complete", true},
                        {"loop", loop},
                        {"instances", 2},
                        {"clients_per_instance", 4}};
      content["resources"]["connections"] = {{"peak", opened}, {"end", opened}, {"growth", opened}};
      return report::recorded_run{"block", content};
    };
    check.see_baseline(run_of(baseline));
    check.see_candidate(run_of(candidate));
  }
  return check.result().at(0).why;
}

TEST(resource_check, allows_a_connection_for_each_client) {
  EXPECT_EQ(failure_with({.at_start = 2}, {.at_start = 8}), "");
  EXPECT_EQ(failure_with({2, 0}, {2, 1}, "poisson"), "");
}

TEST(resource_check, fails_a_candidate_with_many_times_the_connections) {
  EXPECT_EQ(failure_with({.at_start = 8}, {.at_start = 240}),
            "connections: the candidate had up to 240 on the server, against the baseline's 8");
}

TEST(resource_check, cannot_tell_who_leaks_if_the_level_rises_in_all_blocks) {
  EXPECT_THAT(failure_with({8, 3}, {8, 3}), testing::HasSubstr("either side may leak"));
}

TEST(resource_check, does_not_blame_the_candidate_for_a_program_that_connects_once) {
  EXPECT_EQ(failure_with({.at_start = 8}, {.at_start = 8, .by_others = 100}), "");
}

TEST(resource_check, fails_a_slow_leak) {
  EXPECT_THAT(failure_with({8, 0}, {8, 1}), testing::HasSubstr("rose in 12 of 12 blocks"));
}

}  // namespace
}  // namespace lockmark::gate
