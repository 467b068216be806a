// The cases that the model server of tests/simulation lacks: pools, semaphores and hidden retries.
#include "harness/measure/check/unserved.hpp"

#include <gtest/gtest.h>

namespace lockmark::check {
namespace {

struct timed_step {
  std::int64_t at_ms;
  std::uint32_t client;
  event_kind kind;
  std::uint64_t token = 0;
};

std::int64_t longest_unserved_ms(const unserved_log::shape& shape,
                                 const std::vector<timed_step>& steps) {
  unserved_log log(1, shape);
  for (const timed_step& s : steps) log.see({s.at_ms * 1'000'000, s.token, 0, s.client, s.kind});
  std::int64_t longest_ns = 0;
  for (const unserved_interval& i : log.finish()) longest_ns = std::max(longest_ns, i.waited_ns);
  return longest_ns / 1'000'000;
}

TEST(unserved_log, leaves_out_the_wait_for_a_pooled_connection) {
  using enum event_kind;
  EXPECT_EQ(longest_unserved_ms({}, {{1, 0, began}, {3001, 0, granted}}), 3000);
  EXPECT_EQ(longest_unserved_ms(
                {}, {{1, 0, began}, {1, 0, pooled, 1}, {3000, 0, pooled, 0}, {3001, 0, granted}}),
            0);
}

TEST(unserved_log, counts_a_free_permit_of_a_semaphore) {
  using enum event_kind;
  const std::vector<timed_step> steps{
      {1, 0, began}, {2, 0, granted}, {3, 1, began}, {2003, 1, ended, 1}};
  EXPECT_EQ(longest_unserved_ms({.clients = 2, .holders = 1}, steps), 0);
  EXPECT_EQ(longest_unserved_ms({.clients = 2, .holders = 2}, steps), 2000);
}

TEST(unserved_log, lets_a_library_sleep_after_it_has_met_a_holder) {
  using enum event_kind;
  std::vector<timed_step> steps{{1, 0, began},    {2, 0, granted},  {3, 1, began},
                                {4, 0, released}, {5, 0, answered}, {2005, 1, granted}};
  EXPECT_EQ(longest_unserved_ms({.clients = 2}, steps), 2001);
  EXPECT_EQ(longest_unserved_ms({.clients = 2, .hides_retries = true}, steps), 0);
  steps.insert(steps.end() - 1, {505, 0, began});
  EXPECT_EQ(longest_unserved_ms({.clients = 2, .hides_retries = true}, steps), 1501);
}

TEST(unserved_log, does_not_let_a_library_sleep_until_a_long_timeout) {
  using enum event_kind;
  unserved_log log(1, {.clients = 2, .hides_retries = true});
  const std::vector<timed_step> steps{
      {1, 0, began},    {2, 0, granted},         {3, 1, began},        {4, 0, released},
      {5, 0, answered}, {20'003, 1, refused, 1}, {20'003, 1, ended, 1}};
  for (const timed_step& s : steps) log.see({s.at_ms * 1'000'000, s.token, 0, s.client, s.kind});
  const std::vector<unserved_interval> found = log.finish();
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].scope, unserved_scope::client);
  EXPECT_EQ(found[0].denials, 20);
}

}  // namespace
}  // namespace lockmark::check
