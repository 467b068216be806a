#include "studies/gate/decision/hypothesis.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <utility>

namespace lockmark::gate {
namespace {

// The wealth is divided equally among strategies with each of these stakes and scales. A strategy
// bets its full stake on a difference of its scale or more, and proportionally less on a smaller
// one. The lower stake survives outliers.
constexpr std::array stakes{0.98, 0.65};
constexpr std::array scales{0.005, 0.01, 0.02, 0.04, 0.08, 0.16, 0.32, 0.64};

// The largest shift for which `holds` is true, if it is true for all smaller ones.
template <class Predicate>
double largest_shift(Predicate holds) {
  constexpr double widest = 32;
  constexpr int halvings = 22;
  if (!holds(-widest)) return -std::numeric_limits<double>::infinity();
  double low = -widest;
  for (int i = 0; i < halvings; ++i) {
    const double step = std::ldexp(widest, -i);
    if (holds(low + step)) low += step;
  }
  return low;
}

}  // namespace

double shift_test::lower_bound(double error) const {
  return largest_shift([&](double shift) { return is_above(shift, error); });
}

double shift_test::upper_bound(double error) const {
  return -largest_shift([&](double shift) { return is_below(-shift, error); });
}

sequential_test::sequential_test(std::vector<difference> differences)
    : differences_(std::move(differences)) {}

double sequential_test::estimate() const {
  const bool any_known = !std::ranges::all_of(differences_, &difference::is_unknown);
  std::vector<double> values;
  for (const difference& d : differences_) {
    if (!any_known || !d.is_unknown()) values.push_back(d.value);
  }
  return rank_shift::of_pairs(values).hodges_lehmann();
}

double sequential_test::wealth(double shift, bool bets_on_above) const {
  std::array<std::array<double, scales.size()>, stakes.size()> factors{};
  for (auto& row : factors) row.fill(1);
  for (const difference& d : differences_) {
    if (d.is_unknown()) continue;
    const bool loses = bets_on_above ? d.may_be_lower : d.may_be_higher;
    const double margin = bets_on_above ? d.value - shift : shift - d.value;
    for (std::size_t scale = 0; scale < scales.size(); ++scale) {
      const double gain = loses ? -1 : std::clamp(margin / scales[scale], -1.0, 1.0);
      for (std::size_t stake = 0; stake < stakes.size(); ++stake) {
        factors[stake][scale] *= 1 + stakes[stake] * gain;
      }
    }
  }
  double sum = 0;
  for (const auto& row : factors) {
    for (const double factor : row) sum += factor;
  }
  return sum / static_cast<double>(stakes.size() * scales.size());
}

bool sequential_test::is_above(double shift, double error) const {
  return wealth(shift, true) * error >= 1;
}

bool sequential_test::is_below(double shift, double error) const {
  return wealth(shift, false) * error >= 1;
}

double sequential_test::p_value() const {
  return std::min(1.0, 1 / wealth(0, true));
}

rank_test::rank_test(rank_shift shift, difference doubt, int looks)
    : shift_(std::move(shift)), doubt_(doubt), looks_(looks) {}

bool rank_test::is_above(double shift, double error) const {
  return !doubt_.may_be_lower && shift_.lower_bound(1 - error / looks_) > shift;
}

bool rank_test::is_below(double shift, double error) const {
  return !doubt_.may_be_higher && shift_.upper_bound(1 - error / looks_) < shift;
}

}  // namespace lockmark::gate
