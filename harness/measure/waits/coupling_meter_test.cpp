#include "harness/measure/waits/coupling_meter.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "harness/base/stats/random.hpp"

namespace lockmark::waits {
namespace {

enum class ended_by : std::uint8_t { own_process, other_process, chance, stall, convoy };

// Two processes of 8 clients release 1,000 keys a second each. Client 0 waits for 20 ms, 300 times.
bool is_coupled(ended_by cause, std::uint64_t seed) {
  struct moment {
    std::int64_t at_ns;
    std::uint32_t client;
  };
  constexpr std::int64_t ms = 1'000'000;
  stats::random_source random(seed);
  const auto within = [&random](std::int64_t ns) {
    return static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(ns)));
  };
  std::vector<moment> moments;
  moments.reserve(32'000);
  for (std::uint32_t n = 0; n < 18'000; ++n)
    moments.push_back({within(9000 * ms), 1 + (8 * (n % 2))});
  for (std::int64_t grant_ns = 30 * ms; grant_ns < 9000 * ms; grant_ns += 30 * ms) {
    moments.push_back({grant_ns, 0});
    if (cause == ended_by::own_process)
      moments.push_back({grant_ns - (ms / 4) - within(ms / 2), 2});
    if (cause == ended_by::other_process) moments.push_back({grant_ns - (ms / 2), 10});
    for (int n = 0; n < 10 && cause == ended_by::stall; ++n) {
      moments.push_back({grant_ns - ms + within(2 * ms), 2});
    }
    for (int n = 0; n < 40 && cause == ended_by::convoy; ++n) {
      moments.push_back({grant_ns - within(19 * ms) - (ms / 2), 2});
    }
  }
  std::ranges::sort(moments, {}, &moment::at_ns);
  coupling_meter meter(8);
  for (const moment& m : moments) {
    if (m.client == 0) meter.granted(0, m.at_ns, 20 * ms, 1);
    if (m.client != 0) meter.release_ended(m.client, m.at_ns);
  }
  return meter.result().found().has_value();
}

TEST(coupling_meter, finds_waits_that_a_release_in_the_same_process_ends) {
  for (std::uint64_t seed = 0; seed < 5; ++seed) {
    EXPECT_TRUE(is_coupled(ended_by::own_process, seed)) << seed;
  }
}

TEST(coupling_meter, is_not_misled_by_chance_stalls_convoys_or_other_processes) {
  for (std::uint64_t seed = 0; seed < 5; ++seed) {
    EXPECT_FALSE(is_coupled(ended_by::chance, seed)) << seed;
    EXPECT_FALSE(is_coupled(ended_by::stall, seed)) << seed;
    EXPECT_FALSE(is_coupled(ended_by::convoy, seed)) << seed;
    EXPECT_FALSE(is_coupled(ended_by::other_process, seed)) << seed;
  }
}

}  // namespace
}  // namespace lockmark::waits
