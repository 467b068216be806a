#include "harness/base/time/clock.hpp"

#include <gtest/gtest.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <csignal>

namespace lockmark {
namespace {

using namespace std::chrono_literals;

// A simulated clock moves forward only, and only when told to.
TEST(simulated_clock, never_goes_back) {
  simulated_clock clock;
  const time_point start = clock.now();
  clock.advance(5ms);
  EXPECT_EQ(clock.now() - start, 5ms);
  clock.advance_to(start + 2ms);
  EXPECT_EQ(clock.now() - start, 5ms);
}

std::atomic<bool> was_interrupted{false};

void stall_for_20_ms(int /*signal*/) {
  poll(nullptr, 0, 20);
  was_interrupted = true;
}

// The signal handler stands in for the scheduler. Many of its stalls fall between two clock reads.
TEST(suspended_time, does_not_change_if_the_thread_is_preempted) {
  const auto previous_handler = std::signal(SIGALRM, stall_for_20_ms);
  std::int64_t lowest_ns = suspended_so_far_ns();
  std::int64_t highest_ns = lowest_ns;
  for (int stall = 0; stall < 20; ++stall) {
    was_interrupted = false;
    ualarm(200, 0);
    while (!was_interrupted) {
      const std::int64_t suspended_ns = suspended_so_far_ns();
      lowest_ns = std::min(lowest_ns, suspended_ns);
      highest_ns = std::max(highest_ns, suspended_ns);
    }
  }
  std::signal(SIGALRM, previous_handler);
  EXPECT_LE(duration{highest_ns - lowest_ns}, 1ms);
}

TEST(wall_time, is_written_in_utc) {
  constexpr std::int64_t wall_ns = 1'769'850'307'000'000'000;
  EXPECT_EQ(iso8601_utc(wall_ns), "2026-01-31T09:05:07Z");
  EXPECT_EQ(compact_utc(wall_ns), "20260131-090507");
}

}  // namespace
}  // namespace lockmark
