#include "drivers/cluster_watch.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <random>

namespace lockmark {
namespace {

using testing::HasSubstr;
using defect = cluster_status::defect;

server_sample writer(std::size_t host, const std::string& id) {
  return {.host = host, .address = "h", .id = id, .name = id, .cluster = id, .leader = id};
}

server_sample standby(std::size_t host) {
  return {.host = host, .address = "h", .read_only = "it is a standby"};
}

server_sample dead(std::size_t host) {
  return {.host = host, .address = "h", .failure = "refused"};
}

cluster_status verdict(const std::vector<server_sample>& samples,
                       on_read_only clients = on_read_only::try_next_host) {
  return judge_samples(samples, {.clients = clients, .evidence = "e", .remedy = "r"});
}

TEST(judge_samples, a_read_only_server_is_a_defect_if_clients_cannot_avoid_it) {
  EXPECT_EQ(verdict({standby(0), writer(1, "a")}).is, defect::none);
  EXPECT_EQ(verdict({standby(0), writer(1, "a")}, on_read_only::fail).is, defect::read_only);
  EXPECT_EQ(verdict({standby(0), writer(0, "a")}).is, defect::read_only);
  EXPECT_EQ(verdict({standby(0), writer(0, "a")}, on_read_only::reconnect).is, defect::none);
  EXPECT_EQ(verdict({standby(0), standby(1)}).is, defect::read_only);
}

TEST(judge_samples, a_dead_host_leaves_the_question_open) {
  const cluster_status status = verdict({dead(0), standby(1)});
  EXPECT_EQ(status.is, defect::none);
  EXPECT_THAT(status.unproven, HasSubstr("refused"));
  EXPECT_EQ(verdict({dead(0), writer(0, "a")}).unproven, "");
}

TEST(judge_samples, the_marker_tells_clones_apart) {
  std::vector samples{writer(0, "a"), writer(1, "a")};
  samples[0].sees_marker = false;
  EXPECT_EQ(verdict(samples).is, defect::none);
  samples[1].sees_marker = true;
  EXPECT_EQ(verdict(samples).is, defect::split);
}

TEST(judge_samples, groups_with_one_name_differ_only_if_they_share_no_member) {
  std::vector samples{writer(0, "group"), writer(1, "group")};
  samples[0].members = {"a", "b"};
  EXPECT_EQ(verdict(samples).is, defect::none);
  samples[1].members = {"b", "c"};
  EXPECT_EQ(verdict(samples).is, defect::none);
  samples[1].members = {"c"};
  EXPECT_EQ(verdict(samples).is, defect::split);
}

TEST(judge_samples, the_verdict_does_not_depend_on_order_or_repetition) {
  std::mt19937 random{66};
  for (int n = 0; n < 500; ++n) {
    std::vector<server_sample> samples;
    std::set<std::string> writers;
    for (auto left = 1 + random() % 5; left > 0; --left) {
      const std::size_t host = random() % 3;
      const std::vector choices{writer(host, "a"), writer(host, "b"), standby(host), dead(host)};
      samples.push_back(choices[random() % choices.size()]);
      if (samples.back().is_writable()) writers.insert(samples.back().id);
    }
    const cluster_status first = verdict(samples);
    ASSERT_EQ(first.is == defect::split, writers.size() > 1);
    samples.push_back(samples.front());
    std::ranges::shuffle(samples, random);
    ASSERT_EQ(verdict(samples).reason, first.reason);
  }
}

TEST(leader_report, a_deposed_leader_is_ignored) {
  std::vector samples{writer(0, "a"), writer(1, "b")};
  EXPECT_EQ(leader_report(samples), nullptr);
  samples[1].epoch = 2;
  EXPECT_EQ(leader_report(samples), &samples[1]);
}

TEST(lock_claims, clones_differ_and_front_ends_do_not) {
  lock_claims claims;
  const std::string first = claims.cluster_of("a", true);
  EXPECT_EQ(claims.cluster_of("a", false), first);
  EXPECT_NE(claims.cluster_of("a", true), first);
  EXPECT_EQ(claims.cluster_of("b", false), "");
}

}  // namespace
}  // namespace lockmark
