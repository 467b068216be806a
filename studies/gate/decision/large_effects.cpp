#include "studies/gate/decision/large_effects.hpp"

#include <algorithm>
#include <cmath>

namespace lockmark::gate {
namespace {

// Several pairs in each round guard against noise that comes and goes within a round.
struct proof {
  double factor;  // beyond the tolerance
  std::size_t rounds;
  std::size_t pairs;
};

constexpr proof wide_gap{.factor = 2, .rounds = 5, .pairs = 7};
constexpr proof gap_beyond_noise{.factor = 20, .rounds = 3, .pairs = 5};

bool is_throughput(const metric& m) {
  return m.name == "throughput" || m.summary == summary_kind::total;
}

}  // namespace

double gap_between_sides(const metric& m, std::size_t index, const samples& all) {
  double worst_of_baseline = -HUGE_VAL;
  double best_of_candidate = HUGE_VAL;
  for (const round_blocks& r : all.baseline) {
    for (const block& b : r) {
      if (doubt_in(b, index).may_be_worse) return 0;
      worst_of_baseline = std::max(worst_of_baseline, worsening(m, 1, b.values[index]));
    }
  }
  for (const round_blocks& r : all.candidate) {
    for (const block& b : r) {
      if (doubt_in(b, index).may_be_better) return 0;
      best_of_candidate = std::min(best_of_candidate, worsening(m, 1, b.values[index]));
    }
  }
  return std::exp(best_of_candidate - worst_of_baseline);
}

bool has_wide_gap(const metric& m, std::size_t index, const samples& all) {
  // Counts have their own rules, because other traffic can add to them.
  if (m.exact || m.is_counted_by_server) return false;
  return gap_between_sides(m, index, all) >= wide_gap.factor * (1 + m.tolerated);
}

bool is_large_effect_proven(const metric& m, std::size_t index, const samples& all) {
  if (!has_wide_gap(m, index, all)) return false;
  const auto is_given = [&](const proof& p) {
    return all.candidate.size() >= p.rounds && values_of(all.candidate, index).size() >= p.pairs &&
           gap_between_sides(m, index, all) >= p.factor * (1 + m.tolerated);
  };
  // Without pairs, one burst of noise can slow all rounds of the candidate.
  return (all.is_paired && is_given(wide_gap)) || (is_throughput(m) && is_given(gap_beyond_noise));
}

}  // namespace lockmark::gate
