#include "studies/capacity/search/confirmation.hpp"

#include <algorithm>
#include <cmath>

#include "harness/base/stats/distributions.hpp"

namespace lockmark::capacity {

std::int64_t confirmation::attempts() const {
  std::int64_t sum = 0;
  for (const probe_result& b : blocks_) sum += b.objectives.front().late.attempts;
  return sum;
}

double confirmation::late(std::size_t objective) const {
  double sum = 0;
  for (const probe_result& b : blocks_) {
    const share_bounds& seen = b.objectives[objective].late;
    sum += seen.share * static_cast<double>(seen.attempts);
  }
  return sum;
}

bool confirmation::was_disturbed() const {
  return std::ranges::any_of(blocks_,
                             [](const probe_result& b) { return b.disturbed && !lies_within(b); });
}

bool confirmation::is_lost(double more_attempts) const {
  const double all = static_cast<double>(attempts()) + more_attempts;
  for (const probe_result& b : blocks_) {
    if (b.overloaded || b.dropped > 0) return true;
  }
  for (std::size_t i = 0; !blocks_.empty() && i < blocks_.front().objectives.size(); ++i) {
    if (late(i) > (blocks_.front().objectives[i].allowed * all) + 1e-6) return true;
  }
  return false;
}

bool confirmation::is_marginal() const {
  constexpr double fewest_late = 12;
  for (std::size_t i = 0; !blocks_.empty() && i < blocks_.front().objectives.size(); ++i) {
    const double allowed = blocks_.front().objectives[i].allowed;
    const bool is_close = blocks_.size() < fewest_blocks
                              ? late(i) > 0.75 * allowed * static_cast<double>(attempts())
                              : highest_share(i) > 1.1 * allowed;
    if (is_close && late(i) >= fewest_late) return true;
  }
  return false;
}

// The upper 90 % prediction bound for the late share of another minute. It covers only the
// variation between blocks that exceeds chance, because edge_estimate accounts for chance.
double confirmation::highest_share(std::size_t objective) const {
  constexpr double minute_s = 60;
  const auto all = static_cast<double>(attempts());
  const auto n = static_cast<double>(blocks_.size());
  const double share = late(objective) / all;
  double squares = 0;
  double worth = 0;
  for (const probe_result& b : blocks_) {
    const share_bounds& seen = b.objectives[objective].late;
    squares += std::pow((seen.share - share) * static_cast<double>(seen.attempts), 2);
    worth += seen.worth;
  }
  // A short queue delays attempts in twos and threes. Longer bursts must fit into the bound.
  const double burst = std::min(2.0, all / std::max(1.0, worth));
  const double excess =
      (squares * n / (n - 1)) - (chance_variation * burst * all * share * (1 - share));
  const double variance = std::max(0.0, excess) / (all * all);
  const double minutes = std::min(1.0, all / rate_per_s_ / minute_s);
  return share + (stats::student_quantile(0.1, n - 1) * std::sqrt(variance * (1 + minutes)));
}

bool confirmation::holds(std::span<const objective_evidence> evidence) const {
  // The rate was chosen as a lower bound, so later steps only have to roughly agree.
  constexpr double most_chance_of_missing = 0.15;
  constexpr double most_chance_of_no_limit = 0.04;
  if (blocks_.size() < fewest_blocks || attempts() == 0 || is_lost(0)) return false;
  for (std::size_t i = 0; i < evidence.size(); ++i) {
    const objective_evidence& e = evidence[i];
    if (highest_share(i) > e.allowed() + 1e-9 || e.stalls_may_break_it() ||
        e.edge().chance_of_no_limit() >= most_chance_of_no_limit ||
        e.edge().chance_of_missing(rate_per_s_) > most_chance_of_missing)
      return false;
  }
  return true;
}

}  // namespace lockmark::capacity
