// Tests whether the candidate is shifted against the baseline. Shifts are logarithms of ratios, and
// a positive shift means that the candidate is worse.
#pragma once

#include <vector>

#include "studies/gate/decision/rank_shift.hpp"

namespace lockmark::gate {

// `error` is the probability that a claim is ever made wrongly, over all looks of a session.
class shift_test {
 public:
  shift_test() = default;
  shift_test(const shift_test&) = delete;
  shift_test& operator=(const shift_test&) = delete;
  shift_test(shift_test&&) = delete;
  shift_test& operator=(shift_test&&) = delete;
  virtual ~shift_test() = default;

  virtual double estimate() const = 0;
  virtual bool is_above(double shift, double error) const = 0;
  virtual bool is_below(double shift, double error) const = 0;
  // Of the hypothesis that the candidate is no worse.
  virtual double p_value() const = 0;

  // Infinite if the data give no bound yet.
  double lower_bound(double error) const;
  double upper_bound(double error) const;
};

// A measured difference. If one side is only a bound, the true difference may be lower or higher.
struct difference {
  double value = 0;
  bool may_be_lower = false;
  bool may_be_higher = false;

  bool is_unknown() const { return may_be_lower && may_be_higher; }
};

// A test by betting (Shafer, "Testing by betting", 2021), which stays valid under early stopping.
//
// A fair coin decides which side of a pair runs first. If the sides are equal, the sign of each
// difference is therefore a fair coin too, whatever the drift or autocorrelation of the machine.
// Wealth that is bet on those signs is a martingale, so by Ville's inequality it ever reaches
// 1/error with a probability of at most `error`. A difference that is only a bound loses every bet
// that its true value could lose.
class sequential_test final : public shift_test {
 public:
  // REQUIRES: 1 to most_ranked differences.
  explicit sequential_test(std::vector<difference> differences);

  double estimate() const override;
  bool is_above(double shift, double error) const override;
  bool is_below(double shift, double error) const override;
  double p_value() const override;

 private:
  double wealth(double shift, bool bets_on_above) const;

  std::vector<difference> differences_;
};

// A rank test for a fixed number of looks, among which the error is divided.
class rank_test final : public shift_test {
 public:
  // The flags of `doubt` apply to the comparison as a whole.
  rank_test(rank_shift shift, difference doubt, int looks);

  double estimate() const override { return shift_.hodges_lehmann(); }
  bool is_above(double shift, double error) const override;
  bool is_below(double shift, double error) const override;
  double p_value() const override { return shift_.p_value_above_zero(); }

 private:
  rank_shift shift_;
  difference doubt_;
  double looks_;
};

}  // namespace lockmark::gate
