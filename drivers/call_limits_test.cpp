#include "drivers/call_limits.hpp"

#include <gtest/gtest.h>

namespace lockmark {
namespace {

using namespace std::chrono_literals;

constexpr time_point wait_ends{100s};
constexpr request acquire_call{.deadline = wait_ends, .grace = 1s, .command_timeout = 1s};

TEST(call_limits, each_request_after_the_deadline_gets_a_whole_command_timeout) {
  const call_limits limits{acquire_call};
  EXPECT_EQ(limits.reply_by(wait_ends - 5s), wait_ends + 1s);
  EXPECT_EQ(limits.reply_by(wait_ends + 900ms), wait_ends + 1900ms);
  EXPECT_EQ(limits.reply_by(wait_ends + 3s), wait_ends + 4s);
  EXPECT_FALSE(limits.is_exhausted(wait_ends + 3s));
}

TEST(call_limits, the_deadline_ends_the_queuing_of_a_first_request_only) {
  const call_limits first{acquire_call};
  EXPECT_EQ(first.queue_until(wait_ends - 1ms), wait_ends);
  EXPECT_EQ(first.pool_until(), wait_ends);
  EXPECT_EQ(first.queue_refusal(), refusal::deadline);
  EXPECT_TRUE(first.has_timed_out(wait_ends));
  const call_limits next{acquire_call.follow_up()};
  EXPECT_EQ(next.queue_until(wait_ends - 1ms), wait_ends + 1s);
  EXPECT_EQ(next.pool_until(), wait_ends + max_call_overrun);
  EXPECT_EQ(next.queue_refusal(), refusal::unavailable);
  EXPECT_FALSE(next.has_timed_out(wait_ends));
}

TEST(call_limits, a_long_queue_for_the_pool_leaves_a_follow_up_its_command_timeout) {
  request pooled = acquire_call;
  pooled.pool_allowance = pool_allowance_of({connection_mode::type::pool, 1}, 30s);
  EXPECT_EQ(call_limits{pooled}.pool_until(), wait_ends);
  const call_limits next{pooled.follow_up()};
  EXPECT_GT(next.pool_until(), wait_ends + 60s);
  EXPECT_EQ(next.reply_by(wait_ends + 60s), wait_ends + 61s);
  EXPECT_EQ(next.reply_by(wait_ends), wait_ends + 1s);
}

TEST(call_limits, a_login_may_outlast_the_deadline) {
  EXPECT_EQ(call_limits{acquire_call}.connect_by(wait_ends - 1ms), wait_ends + 999ms);
}

TEST(call_limits, a_call_ends_however_many_requests_go_unanswered) {
  const call_limits limits{acquire_call};
  time_point now = wait_ends;
  for (int n = 0; n < 100; ++n) now = limits.reply_by(now);
  EXPECT_EQ(now, acquire_call.answer_by() + max_call_overrun);
  EXPECT_TRUE(limits.is_exhausted(now));
}

TEST(call_limits, a_plain_deadline_ends_everything) {
  const call_limits limits{wait_ends};
  EXPECT_EQ(limits.reply_by(wait_ends - 1ms), wait_ends);
  EXPECT_EQ(limits.follow_up().connect_by(wait_ends - 1ms), wait_ends);
  EXPECT_TRUE(limits.is_exhausted(wait_ends));
}

}  // namespace
}  // namespace lockmark
