#include "harness/capacity/edge_estimate.hpp"

#include <algorithm>
#include <cmath>
#include <numbers>

namespace lockmark::capacity {
namespace {

constexpr double beyond = 2;  // the edge is sought up to this factor from the probes
constexpr int edges = 400;
constexpr double least_slope = 0.8;  // late attempts rise about in proportion to the rate
constexpr double most_slope = 100;
constexpr int slopes = 18;
// Short probes underestimate how much late attempts cluster. This factor was chosen by simulation,
// so that intervals have at least their stated coverage.
constexpr double more_crowding = 1.8;
// The line's error, as a fraction of the distance (log odds) from the allowed share.
constexpr double error_of_the_line = 0.2;
// The speed of machines varies between probes. In log odds.
constexpr double drift = 0.15;
constexpr double far = 10;
constexpr double most_odds = 20;  // logarithm: the highest certainty

double log_odds(double share) {
  return std::log(share / (1 - share));
}

// An overloaded server is late with everything. From ten times the odds on, only the fact that it
// was more counts; how much more would bend the line.
double far_above(double allowed) {
  const double odds = far * allowed / (1 - allowed);
  return odds / (1 + odds);
}

// log(p) and log(1 - p) of the share p that has these log odds.
struct log_shares {
  double late, in_time;
};
log_shares shares_at(double odds_log) {
  const double z = std::clamp(odds_log, -most_odds, most_odds);
  const double late = -std::log1p(std::exp(-z));
  return {late, late - z};
}

// The number of `worth` independent attempts that remains, given the line's error at their share.
double counted(double worth, double share, double allowed) {
  const double smoothed =
      (worth * share + 0.5) / (worth + 1);  // so that none or all late has finite odds
  const double off = error_of_the_line * (log_odds(smoothed) - log_odds(allowed));
  const double information = worth * smoothed * (1 - smoothed);
  return worth / (1 + information * (off * off + drift * drift));
}

}  // namespace

void edge_estimate::add(double rate_per_s, const share_bounds& late) {
  seen_.push_back({rate_per_s, late});
  find_posterior();
}

// The share of independent attempts among those of the probes near this rate.
double edge_estimate::worth_of_an_attempt(double rate_per_s) const {
  constexpr double reach = 0.1;  // in log rate
  double weights = 0;
  double crowding = 0;
  for (const seen& s : seen_) {
    if (s.late.worth <= 0 || s.late.share > far_above(allowed_)) continue;
    const double distance = std::log(s.rate_per_s / rate_per_s) / reach;
    const double weight = static_cast<double>(s.late.attempts) / (1 + std::pow(distance, 6));
    weights += weight;
    crowding += weight * static_cast<double>(s.late.attempts) / s.late.worth;
  }
  return weights > 0 ? weights / crowding : 1;
}

void edge_estimate::find_posterior() {
  const auto [lowest, highest] = std::ranges::minmax(seen_, {}, &seen::rate_per_s);
  const double from = std::log(lowest.rate_per_s / beyond);
  const double to = std::log(highest.rate_per_s * beyond);
  for (seen& s : seen_) {
    const double most = far_above(allowed_);
    // A probe's own worth depends on its luck, so it is used only far above the edge.
    const double worth = s.late.share > most ? s.late.worth
                                             : worth_of_an_attempt(s.rate_per_s) *
                                                   static_cast<double>(s.late.attempts);
    const auto attempts = static_cast<double>(s.late.attempts);
    const double crowding = worth > 0 ? 1 + ((attempts / worth - 1) * more_crowding) : HUGE_VAL;
    s.weight = counted(attempts / crowding, std::min(s.late.share, most), allowed_);
  }
  posterior_.clear();
  for (int i = 0; i < edges; ++i) {
    const double log_edge = from + (to - from) * (i + 0.5) / edges;
    for (int k = 0; k < slopes; ++k) {
      const double slope = least_slope * std::pow(most_slope / least_slope, (k + 0.5) / slopes);
      posterior_.push_back({log_edge, slope, log_likelihood(log_edge, slope)});
    }
  }
  const double best = std::ranges::max(posterior_, {}, &belief::probability).probability;
  double sum = 0;
  for (belief& b : posterior_) sum += b.probability = std::exp(b.probability - best);
  for (belief& b : posterior_) b.probability /= sum;
}

double edge_estimate::log_likelihood(double log_edge, double slope) const {
  const double most = far_above(allowed_);
  double sum = 0;
  for (const seen& s : seen_) {
    const double share = std::min(s.late.share, most);
    const double on_the_line = log_odds(allowed_) + slope * (std::log(s.rate_per_s) - log_edge);
    const auto p = shares_at(std::min(log_odds(most), on_the_line));
    sum += s.weight * (share * p.late + (1 - share) * p.in_time);
  }
  return sum;
}

double edge_estimate::quantile_per_s(double q) const {
  double below = 0;
  for (const belief& b : posterior_) {
    below += b.probability;
    if (below >= q) return std::exp(b.log_edge);
  }
  return std::exp(posterior_.back().log_edge);
}

// The square root of a count of rare events is nearly normal, with a standard deviation of 1/2.
double edge_estimate::chance_of_passing(double rate_per_s, double length_s) const {
  const double worth = worth_of_an_attempt(rate_per_s) * rate_per_s * length_s;
  double chance = 0;
  for (const belief& b : posterior_) {
    if (b.probability < 1e-9) continue;
    const double odds_log = log_odds(allowed_) + b.slope * (std::log(rate_per_s) - b.log_edge);
    const double share = std::exp(shares_at(odds_log).late);
    const double z = 2 * (std::sqrt(allowed_ * worth) - std::sqrt(share * worth));
    chance += b.probability * std::erfc(-z / std::numbers::sqrt2) / 2;
  }
  return chance;
}

double edge_estimate::slope() const {
  double mean_log = 0;
  for (const belief& b : posterior_) mean_log += b.probability * std::log(b.slope);
  return std::exp(mean_log);
}

}  // namespace lockmark::capacity
