#include "studies/capacity/model/trace_bursts.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <cstdint>
#include <functional>

#include "harness/base/stats/random.hpp"
#include "harness/job/trace/spool.hpp"

namespace lockmark::capacity {
namespace {

// Ten minutes of random arrivals on distinct keys, of which the busiest minute is replayed.
class recorded_traffic {
 public:
  recorded_traffic(const std::function<double(double)>& rate_at, std::uint64_t seed) {
    stats::random_source random(seed);
    double at_s = 0;
    while (at_s < 600) {
      const auto key = static_cast<std::uint32_t>(trace_.summary.rows++);
      spool_.append({.time_ns = std::llround(1e9 * at_s), .key = key});
      at_s += random.exponential(1 / rate_at(at_s));
    }
    spool_.finish(false);
    trace_.spool = spool_.path();
    const trace::row_range busiest = trace::busiest_period(trace_.spool, std::chrono::minutes{1});
    trace_.from_s = std::chrono::duration<double>(busiest.start).count();
    trace_.to_s = trace_.from_s + 60;
    trace_.rate_per_s = busiest.per_second();
  }

  std::optional<trace_period> burst(const char* slo, double confirmed_speed) const {
    return find_unmeasured_burst(trace_, {*parse_objective(slo)},
                                 confirmed_speed * trace_.rate_per_s, trace_.rate_per_s);
  }

 private:
  trace::spool_writer spool_;
  replayed_trace trace_;
};

// 2,000 requests in 2 s need about 800/s to be served within 500 ms, which is 13 times 60/s.
TEST(trace_bursts, finds_a_peak_outside_the_busiest_minute) {
  const recorded_traffic traffic(
      [](double at_s) { return at_s < 60                  ? 60
                               : std::abs(at_s - 131) < 1 ? 1000
                                                          : 5; }, 1);
  for (const double confirmed_speed : {1.0, 1.5, 8.0}) {
    const trace_period period =
        traffic.burst("p99<500ms", confirmed_speed).value_or(trace_period{});
    EXPECT_THAT(period.from_s, testing::AllOf(testing::Gt(72), testing::Lt(130)));
    EXPECT_GT(period.to_s, 132);
  }
  EXPECT_FALSE(traffic.burst("p99<500ms", 14));
}

TEST(trace_bursts, finds_none_in_steady_traffic) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const recorded_traffic traffic([](double) { return 60; }, seed);
    for (const char* slo : {"p99<20ms", "p99<500ms", "p50<100ms"}) {
      EXPECT_FALSE(traffic.burst(slo, 1)) << slo << " " << seed;
    }
  }
}

}  // namespace
}  // namespace lockmark::capacity
