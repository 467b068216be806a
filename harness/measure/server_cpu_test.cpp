#include "harness/measure/server_cpu.hpp"

#include <gtest/gtest.h>

namespace lockmark::run {
namespace {

// In two seconds, a leader uses 0.5 cores and a follower 0.2, for 1,000 cycles per second.
cpu_evidence two_nodes() {
  return {.load = {2, {{"leader", 1.0}, {"follower", 0.4}}},
          .cycles = 2000,
          .idle = {{"leader", 0.02}, {"follower", 0.01}}};
}

std::string why_no_cost(const cpu_evidence& seen) {
  const server_cpu cost = cost_of_cycle(seen);
  EXPECT_NE(cost.ns_per_cycle.has_value(), cost.why_unknown.has_value());
  return cost.why_unknown.value_or(message{}).id;
}

TEST(server_cpu, sums_the_nodes_without_their_idle_cost) {
  const server_cpu cost = cost_of_cycle(two_nodes());
  EXPECT_NEAR(cost.ns_per_cycle.value_or(0), 670'000, 1);
  EXPECT_NEAR(cost.busiest_ns_per_cycle.value_or(0), 480'000, 1);
  EXPECT_EQ(cost.busiest_node, "leader");
  EXPECT_EQ(cost.cycles_per_s, 1000);
}

TEST(server_cpu, has_no_sum_if_a_node_was_not_read) {
  cpu_evidence seen = two_nodes();
  seen.unread_nodes = 1;
  EXPECT_EQ(why_no_cost(seen), "cpu_unread_nodes");
  EXPECT_TRUE(cost_of_cycle(seen).busiest_ns_per_cycle);
}

TEST(server_cpu, is_unknown_if_other_work_cannot_be_told_apart) {
  cpu_evidence shared = two_nodes(), busy = two_nodes(), light = two_nodes(), brief = two_nodes();
  shared.others_share = 0.3;
  busy.idle["leader"] = 0.1;
  light.load.seconds = 40;
  brief.cycles = 5;
  EXPECT_EQ(why_no_cost(shared), "cpu_other_clients");
  EXPECT_EQ(why_no_cost(busy), "cpu_busy_before");
  EXPECT_EQ(why_no_cost(light), "cpu_light_load");
  EXPECT_EQ(why_no_cost(brief), "cpu_light_load");
  EXPECT_FALSE(cost_of_cycle(shared).busiest_ns_per_cycle);
}

TEST(server_cpu, does_not_take_the_cost_of_its_readings_for_a_busy_server) {
  cpu_evidence seen = two_nodes();
  seen.idle = {{"leader", 0.05}, {"follower", 0.04}};
  EXPECT_EQ(why_no_cost(seen), "cpu_busy_before");
  seen.idle_error = 0.05;
  EXPECT_EQ(why_no_cost(seen), "");
  seen.idle["leader"] = 0.1;
  EXPECT_EQ(why_no_cost(seen), "cpu_busy_before");
}

TEST(server_cpu, has_a_main_thread_only_if_that_does_most_of_the_work) {
  const auto cost = [](double cpu_s) {
    return cost_of_cycle({.load = {1, {{"node", cpu_s, 0.9, 0.5}}}, .cycles = 1000});
  };
  EXPECT_EQ(cost(1).main_thread_share, 0.9);
  EXPECT_EQ(cost(2).main_thread_share, 0);
  EXPECT_EQ(cost(2).core_wait_share, 0.2);
}

}  // namespace
}  // namespace lockmark::run
