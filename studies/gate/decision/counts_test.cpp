// The commands that a server counts, with and without other traffic.
#include "studies/gate/decision/counts.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/base/stats/random.hpp"
#include "studies/gate/decision/session.hpp"

namespace lockmark::gate {
namespace {

// Each block has 1,000 grants, lockmark's own queries, and random other traffic on each side.
struct counted_session {
  double added = 0;  // commands per grant
  double baseline_traffic = 0;
  double candidate_traffic = 0;
  bool shares_server = true;

  conclusion run(std::uint64_t seed = 1) const {
    stats::random_source random(seed);
    session s({{.name = "acquire_p50"},
               {.name = "server_commands_per_acquire",
                .tolerated = 0.005,
                .exact = true,
                .is_counted_by_server = true,
                .shares_server = shares_server}});
    const auto counted = [&random](double own, double traffic) {
      return block{{100, without_overhead(own + 0.005 + traffic * random.uniform01(), 1'000, 1)},
                   {}};
    };
    while (s.wants_more()) {
      s.add(pair{counted(5, baseline_traffic), counted(5 + added, candidate_traffic)});
    }
    return s.conclude();
  }
};

TEST(gate_server_count, leaves_out_lockmarks_own_queries) {
  EXPECT_EQ(without_overhead(5.05, 100, 1), 5);
  EXPECT_EQ(without_overhead(5.05, 10'000, 1), 5.05);
  EXPECT_EQ(without_overhead(5.4, 10, 64), 5.4);
  EXPECT_EQ(without_overhead(5.9, 1'000, 1), 5.9);
}

TEST(gate_server_count, shows_an_added_command_in_three_pairs) {
  const conclusion c = counted_session{.added = 1}.run();
  EXPECT_EQ(c.how, decision::regression);
  EXPECT_EQ(c.pairs, 3U);
  EXPECT_THAT(c.reasons, testing::ElementsAre(
                             "server_commands_per_acquire: 6 server commands per lock, up from 5"));
}

TEST(gate_server_count, neither_fails_nor_delays_a_session_because_of_other_traffic) {
  int passed = 0;
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    const conclusion c = counted_session{.baseline_traffic = 2, .candidate_traffic = 2}.run(seed);
    passed += c.how == decision::pass ? 1 : 0;
  }
  EXPECT_GE(passed, 98);
}

TEST(gate_server_count, shows_an_added_command_despite_some_other_traffic) {
  const conclusion c =
      counted_session{.added = 1, .baseline_traffic = 0.5, .candidate_traffic = 0.5}.run();
  EXPECT_EQ(c.how, decision::regression);
}

TEST(gate_server_count, is_left_out_if_one_of_two_servers_has_other_traffic) {
  const conclusion c = counted_session{.candidate_traffic = 3, .shares_server = false}.run();
  EXPECT_EQ(c.how, decision::pass);
  EXPECT_THAT(c.notes, testing::Contains(testing::HasSubstr("server commands was not compared")));
}

TEST(gate_client_count, ignores_a_keep_alive_in_a_short_block) {
  const auto is_worse_at = [](double per_grant) {
    const samples all{{{block{{2}, {}}}},
                      {{block{.values = {per_grant}, .control = {}, .grants = 50}}}};
    return is_count_worse({.name = "commands", .tolerated = 0.005, .exact = true}, 0, all);
  };
  EXPECT_FALSE(is_worse_at(2.02));
  EXPECT_TRUE(is_worse_at(3));
}

}  // namespace
}  // namespace lockmark::gate
