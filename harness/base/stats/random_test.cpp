#include "harness/base/stats/random.hpp"

#include <gtest/gtest.h>

#include <array>
#include <vector>

namespace lockmark::stats {
namespace {

// The first numbers of splitmix64 for seed 1234567, as its author published them.
TEST(random, splitmix64_gives_the_published_numbers) {
  std::uint64_t state = 1234567;
  EXPECT_EQ(splitmix64(state), 6457827717110365317u);
  EXPECT_EQ(splitmix64(state), 3203168211198807973u);
  EXPECT_EQ(splitmix64(state), 9817491932198370423u);
}

// A seed gives the same numbers everywhere: the first and the tenth of seed 42, computed by an
// independent program that gives xoshiro256**'s published numbers for the state 1, 2, 3, 4.
TEST(random, is_the_same_for_the_same_seed) {
  random_source a(42), b(42), c(43), stream(42, 1);
  const std::uint64_t first = a.next();
  EXPECT_EQ(first, b.next());
  EXPECT_NE(first, c.next());
  EXPECT_NE(first, stream.next());
  EXPECT_EQ(first, 0x15780b2e0c2ec716u);
  for (int i = 2; i < 10; ++i) a.next();
  EXPECT_EQ(a.next(), 0x9556615f775fbc3du);
}

// Every remainder is equally likely (chi-squared of 9 degrees of freedom, far tail).
TEST(random, below_is_uniform) {
  random_source rng(1);
  std::array<int, 10> seen{};
  for (int i = 0; i < 100'000; ++i) ++seen[rng.below(10)];
  double chi_squared = 0;
  for (int n : seen) chi_squared += (n - 10'000.0) * (n - 10'000.0) / 10'000.0;
  EXPECT_LT(chi_squared, 33.7);
  EXPECT_EQ(rng.below(1), 0u);
}

struct moments {
  double mean = 0, variance = 0;
};

template <typename draw>
moments moments_of(draw&& next) {
  constexpr int n = 200'000;
  double sum = 0, squares = 0;
  for (int i = 0; i < n; ++i) {
    const double x = next();
    sum += x;
    squares += x * x;
  }
  return {sum / n, squares / n - (sum / n) * (sum / n)};
}

// Mean and variance of each distribution are the theoretical ones within four standard errors.
TEST(random, distributions_have_their_moments) {
  random_source rng(7);
  const moments u = moments_of([&] { return rng.uniform01(); });
  EXPECT_NEAR(u.mean, 0.5, 0.003);
  EXPECT_NEAR(u.variance, 1.0 / 12, 0.001);
  const moments e = moments_of([&] { return rng.exponential(3); });
  EXPECT_NEAR(e.mean, 3, 0.03);
  EXPECT_NEAR(e.variance, 9, 0.25);
  const moments n = moments_of([&] { return rng.normal(5, 2); });
  EXPECT_NEAR(n.mean, 5, 0.02);
  EXPECT_NEAR(n.variance, 4, 0.06);
  const moments l = moments_of([&] { return rng.lognormal(0, 0.5); });
  EXPECT_NEAR(l.mean, std::exp(0.125), 0.006);
}

}  // namespace
}  // namespace lockmark::stats
