#include "studies/gate/decision/decision.hpp"

#include <algorithm>
#include <cmath>

namespace lockmark::gate {
namespace {

// Each bound of a two-sided 95 % interval.
constexpr double bound_error = 0.025;
constexpr double early_margin = 0.10;
constexpr double final_blind_spot = 0.25;
// On a busy machine, the p99 of a block jumps between the lock's time and a scheduler time slice.
constexpr double final_blind_spot_of_tail = 1;
constexpr double largest_unconfirmed = 0.05;
constexpr double unconfirmed_tolerances = 1.5;

double relative(double log_ratio) {
  return std::expm1(log_ratio);
}

}  // namespace

double worsening(const metric& m, double baseline, double candidate) {
  const double change = std::log(candidate / baseline);
  return m.higher_is_better ? -change : change;
}

double change_of(const metric& m, double effect) {
  return m.higher_is_better ? 1 / (1 + effect) - 1 : effect;
}

double largest_blind_spot(const metric& m, bool is_final) {
  const double early = (1 + m.tolerated) * (1 + early_margin) - 1;
  if (!is_final) return early;
  return std::max(early, m.name.ends_with("_p99") ? final_blind_spot_of_tail : final_blind_spot);
}

bool is_worse(const metric& m, const shift_test& test, double error) {
  const double tolerated = std::log1p(m.tolerated);
  return test.is_above(tolerated / 2, error) && test.estimate() > tolerated;
}

bool is_acceptable(const metric& m, const shift_test& test, bool is_final) {
  if (!test.is_below(std::log1p(largest_blind_spot(m, is_final)), bound_error)) return false;
  const double estimate = relative(test.estimate());
  if (estimate <= m.tolerated) return true;
  const double unconfirmed = std::max(largest_unconfirmed, unconfirmed_tolerances * m.tolerated);
  return is_final && estimate <= unconfirmed && !test.is_above(0, bound_error);
}

assessment assess(const metric& m, const shift_test& test, bool is_final) {
  const double effect = test.estimate();
  const double most = test.upper_bound(bound_error);
  assessment a;
  a.effect = relative(effect);
  a.least = relative(test.lower_bound(bound_error));
  a.most = relative(most);
  a.blind_spot = relative(std::log1p(m.tolerated) + std::max(0.0, most - effect));
  if (is_acceptable(m, test, is_final)) {
    a.blind_spot = std::min(std::max(a.blind_spot, a.most), largest_blind_spot(m, is_final));
  }
  a.p_value = test.p_value();
  return a;
}

bool exactly_worse(const metric& m, double difference) {
  return difference > std::log1p(m.tolerated);
}

}  // namespace lockmark::gate
