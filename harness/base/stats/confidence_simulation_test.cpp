// How often, in simulated runs, the interval that is printed covers the true quantile.
#include <gtest/gtest.h>

#include <cmath>

#include "harness/base/stats/confidence.hpp"
#include "harness/base/stats/random.hpp"

namespace lockmark::stats {
namespace {

constexpr std::int64_t timeout_ns = 1'000'000'000;

// Latencies whose logarithm is an AR(1) process with the given coefficient.
class latency_source {
 public:
  latency_source(std::uint64_t seed, double correlation)
      : rng_(seed), correlation_(correlation), state_(rng_.normal()) {}

  std::int64_t next_ns() {
    const double innovation = std::sqrt(1 - correlation_ * correlation_);
    state_ = correlation_ * state_ + innovation * rng_.normal();
    return static_cast<std::int64_t>(1e6 * std::exp(0.5 * state_));
  }

 private:
  random_source rng_;
  double correlation_;
  double state_;
};

struct quantile_case {
  double q;
  double normal_quantile;  // of a standard normal variable
  double true_ns() const { return 1e6 * std::exp(0.5 * normal_quantile); }
};
constexpr quantile_case p50{0.5, 0.0}, p99{0.99, 2.3263479};

struct coverage {
  int order_statistic = 0;
  int printed = 0;
};

// How often, in 1,000, runs of `rows` intervals of `per_row` attempts cover the true quantile.
coverage coverage_of(const quantile_case& c, double correlation, int rows, int per_row) {
  constexpr int runs = 500;
  coverage covered;
  for (int run = 0; run < runs; ++run) {
    latency_source source(static_cast<std::uint64_t>(run) + 1, correlation);
    histogram total, interval;
    interval_bootstrap series;
    for (int r = 0; r < rows; ++r) {
      interval.reset();
      for (int i = 0; i < per_row; ++i) interval.record(source.next_ns());
      series.add(interval, 0);
      total.merge(interval);
    }
    const auto covers = [&](const confidence_interval& ci) {
      return static_cast<double>(ci.low.value_ns) <= c.true_ns() * 1.0005 &&
             static_cast<double>(ci.high.value_ns) >= c.true_ns() * 0.9995;
    };
    const auto exact = order_statistic_interval({total}, c.q);
    const auto redrawn = series.intervals(std::span(&c.q, 1), timeout_ns, 1, 200);
    covered.order_statistic += covers(*exact) ? 1 : 0;
    covered.printed += covers(wider(*exact, *redrawn.front())) ? 1 : 0;
  }
  return {covered.order_statistic * 1'000 / runs, covered.printed * 1'000 / runs};
}

// R15: 93 to 97 % on independent attempts. (500 runs: a standard error of 1 %.)
TEST(confidence, covers_the_quantile_of_independent_attempts) {
  for (const quantile_case& c : {p50, p99}) {
    const coverage found = coverage_of(c, 0, 30, 30);
    EXPECT_GE(found.order_statistic, 930) << c.q;
    EXPECT_LE(found.order_statistic, 975) << c.q;
    EXPECT_GE(found.printed, 930) << c.q;
  }
}

// R15: at least 90 % on attempts with a correlation of 0.3, thanks to the bootstrap.
TEST(confidence, covers_the_quantile_of_correlated_attempts) {
  for (const quantile_case& c : {p50, p99}) {
    const coverage found = coverage_of(c, 0.3, 30, 30);
    EXPECT_GE(found.printed, 900) << c.q;
    EXPECT_GE(found.printed, found.order_statistic) << c.q;
  }
}

}  // namespace
}  // namespace lockmark::stats
