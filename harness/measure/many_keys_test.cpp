// The checks stay exact although the checker forgets keys that are not in use.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>

#include "harness/measure/history_checker.hpp"

namespace lockmark::run {
namespace {

class many_keys_history : public testing::Test {
 protected:
  static constexpr std::uint32_t key = 99'999'999;

  history_checker::shape shape() {
    history_checker::shape s;
    s.keys = 100'000'000;
    s.clients = 3;
    s.competitors = 3;
    s.lock_has = {feature::fencing_token};
    s.dirty = &dirty;
    return s;
  }
  void note(check::event_kind kind, std::uint32_t client, std::uint32_t of_key,
            std::uint64_t token = 0) {
    checker.see(
        {.at_ns = now_ns += 1000, .token = token, .key = of_key, .client = client, .kind = kind});
  }
  void acquire(std::uint32_t client, std::uint32_t of_key, std::uint64_t token) {
    note(check::event_kind::began, client, of_key);
    note(check::event_kind::granted, client, of_key, token);
  }
  void release(std::uint32_t client, std::uint32_t of_key) {
    note(check::event_kind::released, client, of_key);
  }
  void use_other_keys() {
    for (std::uint32_t other = 0; other < 30'000; ++other) {
      acquire(2, other, 1);
      release(2, other);
    }
  }
  findings finish() {
    checker.finish(now_ns + 1);
    return checker.result();
  }

  window measured;
  key_set dirty;
  history_checker checker{shape(), measured};
  std::int64_t now_ns = 0;
};

TEST_F(many_keys_history, finds_a_second_holder_long_after_the_first_grant) {
  acquire(0, key, 1);
  use_other_keys();
  acquire(1, key, 2);
  release(0, key);
  release(1, key);
  const findings found = finish();
  ASSERT_EQ(found.certain_violations, 1U);
  EXPECT_EQ(found.violations.at(0).key, key);
}

TEST_F(many_keys_history, finds_nothing_for_a_correct_lock) {
  acquire(0, key, 1);
  release(0, key);
  use_other_keys();
  acquire(1, key, 2);
  release(1, key);
  const findings found = finish();
  EXPECT_EQ(found.certain_violations + found.possible_violations + found.stale_tokens, 0U);
}

TEST_F(many_keys_history, finds_a_stale_token_on_a_key_that_was_idle) {
  acquire(0, key, 5);
  release(0, key);
  use_other_keys();
  acquire(1, key, 4);
  release(1, key);
  EXPECT_EQ(finish().stale_tokens, 1U);
}

TEST_F(many_keys_history, remembers_keys_that_may_have_left_data) {
  note(check::event_kind::began, 0, 50'000);
  note(check::event_kind::ended, 0, 50'000, static_cast<std::uint64_t>(check::answer::in_doubt));
  acquire(1, key, 1);
  use_other_keys();
  finish();
  EXPECT_THAT(
      dirty.batch(0, 10),
      testing::ElementsAre(29'999, 50'000, key));  // 29,999: the last release may still fail
}

}  // namespace
}  // namespace lockmark::run
