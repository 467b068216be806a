#include "studies/gate/decision/pooled.hpp"

#include <algorithm>
#include <cmath>
#include <functional>

#include "harness/base/lists.hpp"
#include "harness/base/stats/median.hpp"
#include "harness/base/stats/random.hpp"

namespace lockmark::gate {
namespace {

constexpr double tail_share = 0.01;
constexpr std::size_t resamples = 400;
constexpr std::size_t least_rounds_to_resample = 6;

// The rounds of one side, prepared for pooling with any weights.
class round_pool {
 public:
  round_pool(const metric& m, std::size_t index, std::span<const round_blocks> side)
      : is_tail_(m.summary == summary_kind::pooled_tail),
        sizes_(side.size()),
        grants_(side.size()) {
    for (std::size_t r = 0; r < side.size(); ++r) {
      for (const block& b : side[r]) add(b, b.values[index], r);
    }
    std::ranges::sort(buckets_, std::greater{}, &bucket::ns);
  }

  double value() const { return value(std::vector<double>(sizes_.size(), 1)); }

  double value(const std::vector<double>& weights) const {
    double size = 0, grants = 0;
    for (std::size_t r = 0; r < weights.size(); ++r) {
      size += weights[r] * sizes_[r];
      grants += weights[r] * grants_[r];
    }
    if (!is_tail_) return grants / size;
    double slower = 0;
    for (const bucket& b : buckets_) {
      slower += weights[b.round] * b.attempts;
      if (slower > tail_share * size) return b.ns;
    }
    return buckets_.back().ns;
  }

 private:
  struct bucket {
    double ns;
    double attempts;
    std::size_t round;
  };

  void add(const block& b, double of_block, std::size_t r) {
    if (!is_tail_) {
      sizes_[r] += b.seconds;
      grants_[r] += b.seconds * of_block;
      return;
    }
    const std::vector<latency_bucket> only_value{{of_block, 1}};
    for (const latency_bucket& one : b.latencies.empty() ? only_value : b.latencies) {
      buckets_.push_back({one.ns, one.attempts, r});
      sizes_[r] += one.attempts;
    }
  }

  bool is_tail_;
  std::vector<double> sizes_;  // attempts or seconds, by round
  std::vector<double> grants_;
  std::vector<bucket> buckets_;  // slowest first
};

std::vector<double> resampled_weights(std::size_t rounds, stats::random_source& random) {
  std::vector<double> weights(rounds);
  for (std::size_t i = 0; i < rounds; ++i) weights[random.below(rounds)] += 1;
  return weights;
}

// The gate reports on a slowdown by this factor. It counts a block as slow well below that, so
// that noise cannot hide such a slowdown.
double reported_factor(const metric& m) {
  return m.summary == summary_kind::pooled_tail ? 3 : 2;
}

constexpr double counted_exponent = 0.6;

double counted_factor(const metric& m) {
  constexpr double beyond_tolerance = 1.4;
  return std::max(std::pow(reported_factor(m), counted_exponent),
                  beyond_tolerance * (1 + m.tolerated));
}

// The 97.5 % Clopper-Pearson bound for `hits` in `trials`. The margin over 95 % allows for a
// session that stops as soon as the count looks good.
double largest_share(std::size_t hits, std::size_t trials) {
  if (hits >= trials) return 1;
  double low = 0, high = 1;
  for (int step = 0; step < 20; ++step) {
    const double p = (low + high) / 2;
    double term = std::pow(1 - p, static_cast<double>(trials)), at_most_hits = term;
    for (std::size_t k = 1; k <= hits; ++k) {
      term *= static_cast<double>(trials - k + 1) / static_cast<double>(k) * p / (1 - p);
      at_most_hits += term;
    }
    (at_most_hits > 0.025 ? low : high) = p;
  }
  return high;
}

slow_blocks count_against_stored(const metric& m, std::size_t index, const samples& all) {
  const std::vector<double> stored = values_of(all.baseline, index);
  const std::vector<double> measured = values_of(all.candidate, index);
  const double usual = stats::median(stored);
  const auto count = [&](const std::vector<double>& values) {
    return static_cast<std::size_t>(std::ranges::count_if(values, [&](double value) {
      return worsening(m, usual, value) > std::log(counted_factor(m));
    }));
  };
  slow_blocks slow;
  slow.pairs = measured.size();
  slow.of_candidate = count(measured);
  slow.of_baseline =
      static_cast<double>(count(stored) * measured.size()) / static_cast<double>(stored.size());
  slow.whole_rounds = count(round_medians(all.candidate, index));
  return slow;
}

}  // namespace

double pooled_value(const metric& m, std::size_t index, std::span<const round_blocks> side) {
  return round_pool(m, index, side).value();
}

std::vector<double> pooled_by_round(const metric& m, std::size_t index,
                                    const std::vector<round_blocks>& side) {
  return transformed(side, [&](const round_blocks& r) { return pooled_value(m, index, {&r, 1}); });
}

assessment assess_pooled(const metric& m, std::size_t index, const samples& all) {
  const round_pool baseline(m, index, all.baseline), candidate(m, index, all.candidate);
  assessment a;
  a.effect = std::expm1(worsening(m, baseline.value(), candidate.value()));
  if (std::min(all.baseline.size(), all.candidate.size()) < least_rounds_to_resample) return a;
  stats::random_source random(1);
  std::vector<double> effects;
  effects.reserve(resamples);
  while (effects.size() < resamples) {
    const std::vector<double> to = resampled_weights(all.candidate.size(), random);
    const double from =
        baseline.value(all.is_paired ? to : resampled_weights(all.baseline.size(), random));
    effects.push_back(std::expm1(worsening(m, from, candidate.value(to))));
  }
  std::ranges::sort(effects);
  constexpr std::size_t outside = resamples / 40;
  a.least = std::min(a.effect, effects[outside - 1]);
  a.most = std::max(a.effect, effects[resamples - outside]);
  return a;
}

// The allowance depends only on the baseline's count, so a candidate cannot widen it.
bool slow_blocks::is_balanced(bool is_final) const {
  constexpr double deviations = 1.5;
  constexpr double stray_share = 0.025;
  const double chance =
      deviations * std::sqrt(2 * of_baseline) + stray_share * static_cast<double>(pairs);
  return static_cast<double>(of_candidate) <= of_baseline + (is_final ? chance : 0);
}

// One side of a pair is also far slower if the other was unusually fast. A slow block must
// therefore be slower than the other side's median too.
slow_blocks count_slow_blocks(const metric& m, std::size_t index, const samples& all) {
  if (!all.is_paired) return count_against_stored(m, index, all);
  const double limit = std::log(counted_factor(m));
  const double usual_baseline = stats::median(values_of(all.baseline, index));
  const double usual_candidate = stats::median(values_of(all.candidate, index));
  const auto is_slower_than = [&](double usual, const block& b) {
    return worsening(m, usual, b.values[index]) > limit / 2;
  };
  slow_blocks slow;
  for (std::size_t r = 0; r < all.candidate.size(); ++r) {
    const std::size_t before = slow.of_candidate;
    double excess = 0;
    for (std::size_t i = 0; i < all.candidate[r].size(); ++i) {
      const difference d = difference_of(m, index, all.baseline[r][i], all.candidate[r][i]);
      if (d.value > limit) {
        slow.of_candidate += is_slower_than(usual_baseline, all.candidate[r][i]) ? 1 : 0;
        excess += d.may_be_lower ? 0 : 1;
      } else if (d.value < -limit) {
        slow.of_baseline += is_slower_than(usual_candidate, all.baseline[r][i]) ? 1 : 0;
        excess -= 1;
      }
    }
    slow.pairs += all.candidate[r].size();
    if (2 * (slow.of_candidate - before) > all.candidate[r].size()) ++slow.whole_rounds;
    slow.excess_by_round.push_back({excess});
  }
  return slow;
}

rarity rarity_of(const metric& m, const slow_blocks& slow, std::size_t rounds) {
  // A slow block of the baseline hides a slowdown in the same pair.
  const double visible = 1 - slow.of_baseline / static_cast<double>(slow.pairs);
  const double seen = largest_share(slow.of_candidate, slow.pairs);
  return {counted_factor(m) * std::pow(reported_factor(m), 1 - counted_exponent),
          seen < visible ? seen / visible : 1, largest_share(slow.whole_rounds, rounds)};
}

}  // namespace lockmark::gate
