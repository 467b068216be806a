#include "drivers/etcd/inspection/quota.hpp"

#include <gmock/gmock.h>

namespace lockmark::etcd {
namespace {

using testing::HasSubstr;

constexpr double grant_size = 215;

member_report sized(double file_mib, double in_use_mib, double quota_mib) {
  const auto bytes = [](double n) { return static_cast<std::int64_t>(n * (1 << 20)); };
  member_report m{"a:1"};
  m.status = {"3.4.23", 1, 1, bytes(file_mib), bytes(in_use_mib), bytes(quota_mib)};
  return m;
}

bool stops(const member_report& m) {
  return quota_of({sized(1, 1, 2048), m}, grant_size).stop_reason.has_value();
}

TEST(quota, stops_at_half_of_a_small_quota_and_four_fifths_of_a_large_one) {
  EXPECT_FALSE(stops(sized(0.9, 0.9, 2)));
  EXPECT_TRUE(stops(sized(1, 1, 2)));
  EXPECT_FALSE(stops(sized(790, 790, 1000)));
  EXPECT_TRUE(stops(sized(800, 800, 1000)));
  EXPECT_FALSE(stops(sized(9000, 9000, -1))) << "the quota is disabled";
}

TEST(quota, counts_free_pages_unless_the_file_is_nearly_full) {
  EXPECT_FALSE(stops(sized(850, 100, 1000)));
  EXPECT_TRUE(stops(sized(950, 100, 1000)));
}

TEST(quota, counts_revisions_that_the_size_does_not_include_yet) {
  member_report m = sized(0.5, 0.5, 2);
  m.uncommitted = 5000;
  EXPECT_TRUE(stops(m));
}

TEST(quota, is_checked_more_often_near_the_limit) {
  EXPECT_EQ(quota_of({sized(1, 1, 2048)}, grant_size).recheck_after, std::chrono::seconds{1});
  EXPECT_LT(quota_of({sized(0.1, 0.1, 2)}, grant_size).recheck_after,
            std::chrono::milliseconds{50});
}

TEST(quota, has_limits_for_a_server_that_hides_it) {
  EXPECT_FALSE(stops(sized(1000, 1000, 0)));
  EXPECT_TRUE(stops(sized(1700, 1700, 0)));
  EXPECT_FALSE(quota_of_revisions(1'000'000, grant_size, 0.1).stop_reason);
  EXPECT_TRUE(quota_of_revisions(1'300'000, grant_size, 0.1).stop_reason);
  const finding hidden = judge_quota({sized(1, 1, 0)}, {}, grant_size).at(0);
  EXPECT_TRUE(hidden.unchecked);
  EXPECT_THAT(hidden.sentence, HasSubstr("2 GiB"));
}

TEST(quota, gives_all_runs_of_a_command_one_share_of_the_free_space) {
  const auto stops_at = [](double used_mib, double share) {
    member_report m = sized(used_mib, used_mib, 2048);
    m.address = "shared:1";
    return quota_of(with_budgets({m}, share), grant_size).stop_reason.has_value();
  };
  EXPECT_FALSE(stops_at(1048, 0.1));
  EXPECT_FALSE(stops_at(1120, 0.1));
  EXPECT_TRUE(stops_at(1140, 0.1));
  EXPECT_FALSE(stops_at(1140, 0.5));
  EXPECT_TRUE(stops_at(1700, 1)) << "the reserve stays";
  EXPECT_TRUE(judge_quota(with_budgets({sized(1, 1, 2048)}, 0.1), {}, grant_size).empty());
}

TEST(quota, is_compared_with_the_job) {
  const std::vector small{sized(0.5, 0.5, 2)};
  const std::vector large{sized(1, 1, 2048)};
  EXPECT_TRUE(judge_quota(large, {}, grant_size).empty());
  EXPECT_FALSE(judge_quota(large, {.max_grants = 10'000'000}, grant_size).empty());
  const finding tight = judge_quota(small, {.max_grants = 100}, grant_size).at(0);
  EXPECT_FALSE(tight.fatal);
  EXPECT_THAT(tight.sentence, HasSubstr("about 2439 attempts"));
  EXPECT_TRUE(judge_quota(small, {.instances = 100, .clients = 50}, grant_size).at(0).fatal);
  EXPECT_TRUE(judge_quota({sized(1.1, 1.1, 2)}, {.max_grants = 1}, grant_size).at(0).fatal);
}

}  // namespace
}  // namespace lockmark::etcd
