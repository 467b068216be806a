#include "harness/job/pace/arrivals.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

namespace lockmark::pace {
namespace {

using namespace std::chrono_literals;

// The arrivals of three workers in each second.
std::vector<int> arrivals_per_second(const config::job& job) {
  std::vector<int> counts(4);
  for (std::uint32_t worker = 0; worker < 3; ++worker) {
    arrivals mine(job, {worker, 3}, false);
    for (auto next = mine.next(); next && next->due < 4s; next = mine.next()) {
      ++counts.at(static_cast<std::size_t>(next->due / 1s));
    }
  }
  return counts;
}

TEST(arrivals, follow_ramps_steps_and_pauses) {
  const char* const staged =
      "warmup: 0s\nload:\n  rate: 1000/s\n  stages: [{duration: 2s, target: 5000/s}, "
      "{duration: 0s, target: 0}, {duration: 1s, target: 0}, {duration: 0s, target: 9000/s}, "
      "{duration: 1s, target: 9000/s}]\n";
  const std::vector<int> expected{2000, 4000, 0, 9000};
  for (const std::string loop : {"open", "poisson"}) {
    const auto counts =
        arrivals_per_second(config::parse_job(staged, "job", {"load.loop=" + loop}));
    for (std::size_t s = 0; s < counts.size(); ++s) {
      EXPECT_NEAR(counts[s], expected[s], loop == "open" ? 3 : expected[s] / 10) << loop << s;
    }
  }
}

TEST(playback, changes_speed_and_does_not_catch_up_after_a_pause) {
  playback play(time_point{10s}, 2);
  EXPECT_EQ(play.time_of(4s), time_point{12s});
  play.set_speed(0, time_point{11s}, 4s);
  EXPECT_EQ(play.time_of(4s), time_point::max());
  play.set_speed(1, time_point{20s}, 4s);
  EXPECT_EQ(play.time_of(4s), time_point{22s});
}

}  // namespace
}  // namespace lockmark::pace
