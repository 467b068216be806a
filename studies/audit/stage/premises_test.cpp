#include "studies/audit/stage/premises.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "studies/audit/cases/steps.hpp"
#include "studies/audit/model/testing/story.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

std::string_view unmet_in(story& s) {
  const sequence planned{.cast = cases::apart(2),
                         .steps = {cases::take(0), cases::wait(1), cases::release(0)}};
  s.judge();
  const auto unmet = find_unmet_premise(planned, s.lock, s.events, {0, 1});
  return unmet ? unmet->name : "";
}

TEST(premises, need_the_planned_holder) {
  story s(lasting_lease);
  s.acquire(0, 0, 1000, reply::timed_out);
  s.acquire(1, 1100, 1101);
  EXPECT_EQ(unmet_in(s), premise::hold);
}

TEST(premises, need_a_waiter_that_meets_the_hold) {
  for (const int began : {10, 2500}) {
    story s(short_lease);
    s.acquire(0, 0, 1);
    s.acquire(1, began, 2501);
    EXPECT_EQ(unmet_in(s), began == 10 ? "" : premise::wait);
  }
}

TEST(premises, need_a_client_that_works_again_after_a_fault) {
  story s(with_session);
  s.acquire(0, 0, 1);
  for (int began = 20'000; began < 40'000; began += 2000)
    s.acquire(0, began, began + 900, reply::error);
  s.acquire(1, 40'000, 40'001);
  EXPECT_TRUE(find_unshown_recovery(s.events, 0));
  s.acquire(0, 41'000, 41'001);
  EXPECT_FALSE(find_unshown_recovery(s.events, 0));
}

}  // namespace
}  // namespace lockmark::audit
