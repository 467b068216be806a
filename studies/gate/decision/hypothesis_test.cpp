// The sequential test, checked against all sequences of signs.
#include "studies/gate/decision/hypothesis.hpp"

#include <gtest/gtest.h>

#include <cmath>

#include "harness/base/stats/random.hpp"

namespace lockmark::gate {
namespace {

// Whatever the sizes of the differences, few of the equally likely sign patterns ever raise an
// alarm.
TEST(sequential_test, keeps_its_error_over_all_looks) {
  constexpr unsigned pairs = 12;
  constexpr double error = 0.02;
  stats::random_source random(1);
  for (const double spread : {0.01, 0.1, 10.0}) {
    std::vector<double> sizes;
    while (sizes.size() < pairs) sizes.push_back(std::abs(random.normal(0, spread)));
    int alarms = 0;
    for (unsigned signs = 0; signs < 1U << pairs; ++signs) {
      std::vector<difference> seen;
      bool alarm = false;
      for (unsigned i = 0; i < pairs && !alarm; ++i) {
        seen.push_back({((signs >> i) & 1U) != 0 ? sizes[i] : -sizes[i]});
        alarm = sequential_test(seen).is_above(0, error);
      }
      alarms += alarm ? 1 : 0;
    }
    EXPECT_GT(alarms, 0) << spread;
    EXPECT_LE(alarms, error * (1U << pairs)) << spread;
  }
}

TEST(sequential_test, finds_a_shift_despite_an_outlier) {
  std::vector<difference> seen(20, {0.2});
  seen[3].value = -3;
  const sequential_test test(seen);
  EXPECT_DOUBLE_EQ(test.estimate(), 0.2);
  EXPECT_NEAR(test.lower_bound(0.025), 0.2, 0.01);
  EXPECT_NEAR(test.upper_bound(0.025), 0.2, 0.01);
  EXPECT_LT(test.p_value(), 0.001);
}

}  // namespace
}  // namespace lockmark::gate
