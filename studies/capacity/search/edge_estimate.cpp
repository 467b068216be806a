#include "studies/capacity/search/edge_estimate.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace lockmark::capacity {
namespace {

struct floor_prior {
  double level;  // relative to the allowed odds
  double probability;
};
using floor_table = std::array<floor_prior, 15>;
constexpr floor_table floor_priors{{{0, 0.7},
                                    {0.05, 0.11},
                                    {0.12, 0.06},
                                    {0.22, 0.035},
                                    {0.35, 0.02},
                                    {0.5, 0.015},
                                    {0.65, 0.01},
                                    {0.8, 0.006},
                                    {0.93, 0.004},
                                    {1.1, 0.005},
                                    {1.4, 0.005},
                                    {2, 0.005},
                                    {3, 0.005},
                                    {5, 0.01},
                                    {10, 0.01}}};
constexpr std::array steepnesses{0.06, 0.18, 0.32, 0.55, 0.9,  1.5,  2.5,
                                 4.0,  7.0,  13.0, 25.0, 50.0, 120.0};

// Short steps underestimate how much late attempts cluster. This factor was chosen by simulation,
// so that intervals have at least their stated coverage.
constexpr double more_crowding = 1.5;
// The model's error, as a fraction of the distance (log odds) from the allowed share.
constexpr double model_error = 0.05;
// The speed of machines varies between steps. In log odds.
constexpr double speed_drift = 0.06;
// From this multiple of the allowed odds on, the model only has to predict at least as much.
constexpr double far_above = 10;
// Any step can fail badly for a reason that the model lacks, with a probability of exp(-this).
constexpr double outlier_penalty = 6;
// Cells that fit this much worse than the best one are not evaluated to the end.
constexpr double negligible_penalty = 12;

double odds_of(double share) {
  return share / std::max(1e-3, 1 - share);
}

// A step as a Poisson count of independent bursts of late attempts.
struct burst_count {
  double rate_per_s = 0;
  double level = 0;       // the observed odds, relative to the allowed ones
  double bursts = 0;      // the expected count at a level of 1
  bool at_least = false;  // the true level may be higher
  bool overloaded = false;
  double weight = 1;

  // The negative log likelihood, relative to that of a perfect fit.
  double penalty(double predicted) const {
    if (at_least && predicted >= level) return 0;
    predicted = std::clamp(predicted, 1e-9, 3 * far_above);
    if (level <= 0) return weight * bursts * predicted;
    const double misfit = bursts * (predicted - level - (level * std::log(predicted / level)));
    return weight * (at_least ? std::min(misfit, outlier_penalty) : misfit);
  }
};

// The size of a burst, in attempts. One step's own value depends on its luck, so this is the mean
// of the steps near the rate.
double crowding_near(double rate_per_s, std::span<const step_sample> steps, double allowed) {
  constexpr double reach = 0.1;  // in log rate
  double weights = 0;
  double crowding = 0;
  for (const step_sample& s : steps) {
    if (s.late.worth <= 0 || s.overloaded || odds_of(s.late.share) > far_above * odds_of(allowed))
      continue;
    const double distance = std::log(s.rate_per_s / rate_per_s) / reach;
    const double weight = s.attempts() / (1 + std::pow(distance, 6));
    weights += weight;
    crowding += weight * s.attempts() / s.late.worth;
  }
  return weights > 0 ? crowding / weights : 1;
}

burst_count count_bursts(const step_sample& s, std::span<const step_sample> steps, double allowed,
                         double stall_s) {
  if (s.overloaded)
    return {
        .rate_per_s = s.rate_per_s, .level = 4, .bursts = 2, .at_least = true, .overloaded = true};
  if (s.late.worth <= 0) return {.rate_per_s = s.rate_per_s};
  const double level = odds_of(s.late.share) / odds_of(allowed);
  const bool is_far = level > far_above;
  const double own =
      is_far ? s.attempts() / s.late.worth : crowding_near(s.rate_per_s, steps, allowed);
  const double crowding =
      std::max(own + (std::max(0.0, own - 2) * (more_crowding - 1)), stall_s * s.rate_per_s);
  burst_count c{
      .rate_per_s = s.rate_per_s, .level = std::min(level, far_above), .at_least = is_far};
  const double worth = s.attempts() / crowding;
  c.bursts = is_far ? worth * s.late.share * (1 - allowed) / far_above
                    : worth * odds_of(allowed) * (1 - s.late.share) * (1 - allowed);
  const double seen = (c.bursts * c.level) + 0.5;
  const double off = model_error * std::log(seen / (c.bursts + 0.5));
  c.bursts /= 1 + (seen * ((off * off) + (speed_drift * speed_drift)));
  return c;
}

// The borders of the cells for the limit. Cells are narrow where the steps are close together.
std::vector<double> cell_borders(std::span<const step_sample> steps) {
  std::vector<double> knots;
  knots.reserve(steps.size() + 2);
  for (const step_sample& s : steps) knots.push_back(std::log(s.rate_per_s));
  std::ranges::sort(knots);
  knots.insert(knots.begin(), knots.front() - std::log(10));
  knots.push_back(knots.back() + std::log(3));
  std::vector<double> borders{knots.front()};
  for (const double knot : knots) {
    const double from = borders.back();
    if (knot - from < 0.004) continue;
    const int cells = 2 + static_cast<int>((knot - from) / 0.07);
    for (int i = 1; i <= cells; ++i) borders.push_back(from + ((knot - from) * i / cells));
  }
  return borders;
}

// A floor is unlikely on a server that was never seen to stall. Long holds and the pauses of
// polling clients also leave gaps between grants, but seldom of twice the latency limit.
floor_table floors_given_stalls(std::span<const step_sample> steps, const objective& goal) {
  const double limit_s = goal.limit_s();
  double stalled_s = 0;
  double length_s = 0;
  std::ptrdiff_t long_stalls = 0;
  for (const step_sample& s : steps) {
    if (s.overloaded) continue;
    long_stalls +=
        std::ranges::count_if(s.stalls_s, [=](double over_s) { return over_s > limit_s; });
    if (s.late.share > 2 * goal.allowed()) continue;
    stalled_s += s.stalled_s();
    length_s += s.length_s();
  }
  floor_table floors = floor_priors;
  if (long_stalls >= 3 || stalled_s > 0.6 * goal.allowed() * length_s) {
    for (floor_prior& f : floors) f.probability = f.level < 1 ? 0.08 : 0.04;
  }
  return floors;
}

// The likelihood of one limit and steepness, summed over the floors below and above 1.
struct cell_fit {
  double with_limit = 0;
  double without_limit = 0;
  double least_penalty = 0;  // both sums are multiplied by exp() of this
};

cell_fit fit_floors(const floor_table& floors, std::span<const burst_count> counts,
                    std::span<const double> rises, double worst_penalty) {
  std::array<double, floor_priors.size()> penalties{};
  for (std::size_t f = 0; f < floors.size(); ++f) {
    const double level = floors.at(f).level;
    const double scale = level < 1 ? 1 - level : 1;
    double sum = 0;
    for (std::size_t i = 0; i < counts.size() && sum <= worst_penalty; ++i)
      sum += counts[i].penalty(level + (scale * rises[i]));
    penalties.at(f) = sum;
  }
  cell_fit fit{.least_penalty = std::ranges::min(penalties)};
  for (std::size_t f = 0; f < floors.size(); ++f) {
    if (penalties.at(f) > worst_penalty) continue;
    (floors.at(f).level < 1 ? fit.with_limit : fit.without_limit) +=
        floors.at(f).probability * std::exp(fit.least_penalty - penalties.at(f));
  }
  return fit;
}

// One fit for each cell and steepness. They are visited in a scattered order, because a good
// fit that is found early saves most of the work on the bad ones.
std::vector<cell_fit> fit_cells(const floor_table& floors, std::span<const burst_count> counts,
                                std::span<const double> borders) {
  std::vector<cell_fit> fits((borders.size() - 1) * steepnesses.size());
  std::vector<double> rises(counts.size());
  double best = HUGE_VAL;
  constexpr std::size_t stride = 10'007;  // a prime above any realistic number of cells
  for (std::size_t visited = 0; visited < fits.size(); ++visited) {
    const std::size_t n = visited * stride % fits.size();
    const std::size_t cell = n / steepnesses.size();
    const double steepness = steepnesses.at(n % steepnesses.size());
    const double limit_per_s = std::exp((borders[cell] + borders[cell + 1]) / 2);
    for (std::size_t i = 0; i < counts.size(); ++i) {
      const double x = counts[i].rate_per_s / limit_per_s;
      rises[i] = x * std::exp(std::clamp(steepness * (x - 1), -30.0, 30.0));
    }
    fits[n] = fit_floors(floors, counts, rises, best + negligible_penalty);
    best = std::min(best, fits[n].least_penalty);
  }
  return fits;
}

double least_penalty_of(std::span<const cell_fit> fits) {
  return std::ranges::min(fits, {}, &cell_fit::least_penalty).least_penalty;
}

}  // namespace

edge_estimate::edge_estimate(const objective& goal, std::span<const step_sample> steps,
                             double stall_s, double ceiling_per_s)
    : log_rates_(cell_borders(steps)), below_(log_rates_.size()), ceiling_per_s_(ceiling_per_s) {
  std::vector<burst_count> counts;
  counts.reserve(steps.size());
  for (const step_sample& s : steps)
    counts.push_back(count_bursts(s, steps, goal.allowed(), stall_s));
  std::ranges::stable_sort(counts, std::greater<>(),
                           [](const burst_count& c) { return c.bursts * std::max(1.0, c.level); });
  const floor_table floors = floors_given_stalls(steps, goal);
  std::vector<cell_fit> fits = fit_cells(floors, counts, log_rates_);
  // If the steps contradict each other even at the best fit, they count for less.
  const auto informative = std::ranges::count_if(counts, [](auto& c) { return c.level > 0; });
  const double dispersion = 2 * least_penalty_of(fits) / static_cast<double>(informative + 3);
  if (dispersion > 1) {
    for (burst_count& c : counts) c.weight = c.overloaded ? 1 : 1 / dispersion;
    fits = fit_cells(floors, counts, log_rates_);
  }
  const double best = least_penalty_of(fits);
  double log_slopes = 0;
  for (std::size_t n = 0; n < fits.size(); ++n) {
    const std::size_t cell = n / steepnesses.size();
    const double width = log_rates_[cell + 1] - log_rates_[cell];
    const double scale = width * std::exp(best - fits[n].least_penalty);
    // The constant keeps the quantiles defined if every cell with a limit was negligible.
    const double mass = (scale * fits[n].with_limit) + (width * 1e-30);
    below_[cell + 1] = std::max(below_[cell], below_[cell + 1]) + mass;
    no_limit_ += scale * fits[n].without_limit;
    log_slopes += mass * std::log1p(steepnesses.at(n % steepnesses.size()));
  }
  const double with_limit = below_.back();
  for (double& p : below_) p /= with_limit;
  no_limit_ /= no_limit_ + with_limit;
  slope_ = std::exp(log_slopes / with_limit);
}

double edge_estimate::chance_of_missing(double rate_per_s) const {
  if (rate_per_s >= ceiling_per_s_) return 1;
  const double at = std::clamp(std::log(rate_per_s), log_rates_.front(), log_rates_.back());
  const auto i = static_cast<std::size_t>(
      std::lower_bound(log_rates_.begin() + 1, log_rates_.end(), at) - log_rates_.begin());
  const double part = (at - log_rates_[i - 1]) / (log_rates_[i] - log_rates_[i - 1]);
  return no_limit_ + ((1 - no_limit_) * std::lerp(below_[i - 1], below_[i], part));
}

double edge_estimate::quantile_per_s(double q) const {
  const auto i = static_cast<std::size_t>(
      std::lower_bound(below_.begin() + 1, below_.end() - 1, q) - below_.begin());
  const double part = (q - below_[i - 1]) / (below_[i] - below_[i - 1]);
  return std::min(ceiling_per_s_, std::exp(std::lerp(log_rates_[i - 1], log_rates_[i], part)));
}

}  // namespace lockmark::capacity
