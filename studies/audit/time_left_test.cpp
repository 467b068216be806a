#include "studies/audit/time_left.hpp"

#include <gtest/gtest.h>

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

void add_timed_cases(std::deque<case_entry>& to, std::size_t count, length takes, duration took) {
  case_entry e{.which = {"a", "", [](stage&) -> task<void> { co_return; }}, .took = took};
  e.which.takes = takes;
  e.is_done = took > 0s;
  to.insert(to.end(), count, e);
}

TEST(audit_progress, expects_each_case_to_take_as_long_as_those_of_its_kind) {
  std::deque<case_entry> all;
  add_timed_cases(all, 10, length::slow, 2s);
  add_timed_cases(all, 100, length::slow, 0s);
  EXPECT_FALSE(progress_of(all, 10, {}).left);
  add_timed_cases(all, 40, length::lengthy, 20s);
  const audit_progress progress = progress_of(all, 10, {});
  EXPECT_EQ(progress.done, 50U);
  EXPECT_EQ(progress.all, 150U);
  EXPECT_EQ(progress.left, 20s);
}

TEST(audit_progress, counts_the_time_of_cases_that_are_still_running) {
  std::deque<case_entry> all;
  add_timed_cases(all, 30, length::slow, 1s);
  add_timed_cases(all, 10, length::slow, 0s);
  all.back().running_since.insert(time_point{});
  EXPECT_EQ(progress_of(all, 1, time_point{30s}).left, 20s);
}

}  // namespace
}  // namespace lockmark::audit
