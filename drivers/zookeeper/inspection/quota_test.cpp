#include "drivers/zookeeper/inspection/quota.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <random>

#include "drivers/zookeeper/inspection/preflight.hpp"

namespace lockmark::zookeeper {
namespace {

TEST(quotas, parse_any_combination_of_limits) {
  std::mt19937_64 random(1);
  const auto draw = [&] {
    return random() % 2 == 0 ? std::nullopt : std::optional(random() >> (1 + random() % 63));
  };
  const auto print = [](std::optional<std::uint64_t> n) { return n ? std::to_string(*n) : "-1"; };
  for (int i = 0; i < 500; ++i) {
    const std::vector limits{draw(), draw(), draw(), draw()};
    const std::string text =
        fmt::format("count={},bytes={}=;byteHardLimit={};countHardLimit={}", print(limits[0]),
                    print(limits[1]), print(limits[2]), print(limits[3]));
    const quota q = parse_quota("/app", text, "count=3,bytes=4");
    EXPECT_EQ((std::vector{q.nodes.soft, q.bytes.soft, q.bytes.hard, q.nodes.hard}), limits)
        << text;
    EXPECT_EQ(q.nodes.used, 3U);
    EXPECT_EQ(q.bytes.used, 4U);
  }
}

TEST(quotas, ignore_malformed_values) {
  for (const char* text : {"", "count", "count=", "count=1x", "count=99999999999999999999", ";,"})
    EXPECT_FALSE(parse_quota("/app", text, text).nodes.soft) << text;
}

TEST(quotas, leave_a_tenth_of_a_hard_limit_and_warn_of_a_soft_one) {
  using testing::Field;
  using testing::Optional;
  const quota q =
      parse_quota("/app", "count=50,bytes=-1=;byteHardLimit=1000", "count=10,bytes=100");
  EXPECT_FALSE(judge_quota(q, 40, 800));
  EXPECT_THAT(judge_quota(q, 41, 800), Optional(Field(&finding::fatal, false)));
  EXPECT_THAT(judge_quota(q, 41, 801), Optional(Field(&finding::fatal, true)));
  EXPECT_THAT(judge_quota({.readable = false}, 0, 0), Optional(Field(&finding::unchecked, true)));
}

}  // namespace
}  // namespace lockmark::zookeeper
