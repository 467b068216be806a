#include "harness/capacity/rate_search.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

namespace lockmark::capacity {
namespace {

constexpr double enough_granted = 0.99;
// Multiples of the guess. Beyond them, the ramp rises by `ramp_factor`.
constexpr std::array ramp_shares{0.1, 0.2, 0.35, 0.5, 0.7, 0.9, 1.1};
constexpr double ramp_factor = 1.3;
constexpr double highest_share = 20;
constexpr double descent_factor = 3;
// Refining steps alternate between these distances from the limit, in log odds of being late.
// Steps above the limit see more late attempts and therefore carry more information.
constexpr std::array refine_offsets{0.9, -0.3};
constexpr double largest_offset_factor = 1.6;
constexpr int fewest_refinements = 6;
// Refining ends early once high / low of the interval is this small. The value applies to a budget
// of `reference_budget_s`, and a larger budget asks for more precision.
constexpr double tight_interval = 0.06;
constexpr double reference_budget_s = 120;
// A step of a few seconds cannot detect an overload of less than this factor.
constexpr double blind_spot = 1.03;
constexpr double confirm_share = 0.2;  // of the budget
constexpr int most_confirmations = 3;
constexpr double retreat_factor = 0.85;
// One minute at `margin` times the reported rate should pass with this probability.
constexpr double margin = 0.9;
constexpr double wanted_chance = 0.97;

// Rounds down to three significant digits, so that the reported rate is the one that was tested.
double three_digits(double per_s) {
  const double unit = std::max(0.001, std::pow(10, std::floor(std::log10(per_s)) - 2));
  return std::round(std::max(1.0, std::floor((per_s / unit) + 1e-9)) * unit * 1000) / 1000;
}

bool could_not_keep_up(const probe_result& r) {
  return r.overloaded || r.dropped > 0;
}

}  // namespace

std::string name_of(outcome o) {
  switch (o) {
    case outcome::passes: return "passes";
    case outcome::fails: return "fails";
    case outcome::unclear: return "unclear";
  }
  return "?";
}

std::string name_of(search_phase phase) {
  switch (phase) {
    case search_phase::ramp: return "ramp";
    case search_phase::refine: return "refine";
    case search_phase::confirm: return "confirm";
  }
  return "?";
}

outcome judge(const probe_result& r) {
  const auto surely_late = [](const auto& o) { return o.late.low > o.allowed; };
  const auto surely_in_time = [](const auto& o) { return o.late.high < o.allowed; };
  if (could_not_keep_up(r) || std::ranges::any_of(r.objectives, surely_late)) return outcome::fails;
  if (r.granted_share < enough_granted) return outcome::unclear;
  return std::ranges::all_of(r.objectives, surely_in_time) ? outcome::passes : outcome::unclear;
}

bool lies_within(const probe_result& r) {
  return !could_not_keep_up(r) && r.granted_share >= enough_granted &&
         std::ranges::all_of(r.objectives, [](const auto& o) { return o.late.share <= o.allowed; });
}

rate_search::rate_search(std::vector<objective> objectives, double guess_per_s,
                         search_limits limits)
    : objectives_(std::move(objectives)), guess_per_s_(guess_per_s), limits_(limits) {
  for (const objective& o : objectives_) {
    edges_.emplace_back(o.allowed());
    attempts_needed_ = std::max(attempts_needed_, static_cast<double>(o.attempts_needed()));
  }
  try_next(search_phase::ramp, ramp_shares.front() * guess_per_s_);
}

std::optional<rate_interval> rate_search::found() const {
  if (!confirmed_per_s_) return std::nullopt;
  const double rate = *confirmed_per_s_;
  if (!anything_failed_) return rate_interval{.low = rate, .estimate = rate, .high = rate};
  const double low = std::min(rate, three_digits(edge_quantile(0.025) / blind_spot));
  return rate_interval{.low = low,
                       .estimate = three_digits(edge_quantile(0.5)),
                       .high = three_digits(edge_quantile(0.975) * blind_spot)};
}

search_conclusion rate_search::conclusion() const {
  if (!confirmed_per_s_) return {.ending = search_ending::unsteady};
  return {.ending = search_ending::confirmed,
          .confirmed_per_s = confirmed_per_s_,
          .limit = anything_failed_ ? found() : std::nullopt};
}

outcome rate_search::tell(const probe_result& r, double took_s) {
  if (!next_) return judge(r);
  const probe done = *std::exchange(next_, std::nullopt);
  spent_s_ += took_s;
  learn(done.rate_per_s, r);
  if (done.phase == search_phase::ramp) {
    ramp(done.rate_per_s, judge(r) == outcome::fails);
  } else if (done.phase == search_phase::refine) {
    refine();
  } else if (lies_within(r)) {
    confirmed_per_s_ = done.rate_per_s;
    return outcome::passes;
  } else {
    anything_failed_ = true;
    if (confirmations_ < most_confirmations) confirm(retreat_factor * done.rate_per_s);
    return outcome::fails;
  }
  return judge(r);
}

// An overloaded step would end with every attempt late if it lasted long enough. So would one in
// which too many attempts failed, even if a low percentile does not show them.
void rate_search::learn(double rate_per_s, const probe_result& r) {
  for (std::size_t i = 0; i < edges_.size(); ++i) {
    share_bounds late = r.objectives[i].late;
    const bool too_many_failed =
        r.granted_share < enough_granted && r.objectives[i].allowed > 1.001 * (1 - enough_granted);
    if (could_not_keep_up(r) || too_many_failed) {
      late.share = 1;
      late.worth = static_cast<double>(late.attempts);
    }
    edges_[i].add(rate_per_s, late);
  }
}

void rate_search::ramp(double last_per_s, bool broken) {
  (broken ? anything_failed_ : anything_held_) = true;
  if (anything_failed_ && anything_held_) {
    refine();
  } else if (broken) {
    const double lower = last_per_s / descent_factor;
    if (lower * limits_.budget_s >= attempts_needed_ / 2) try_next(search_phase::ramp, lower);
  } else if (last_per_s >= highest_share * guess_per_s_ ||
             spent_s_ >= (1 - confirm_share) * limits_.budget_s) {
    confirm(last_per_s);
  } else {
    const auto* const listed =
        std::ranges::upper_bound(ramp_shares, 1.01 * last_per_s / guess_per_s_);
    try_next(search_phase::ramp,
             listed == ramp_shares.end() ? ramp_factor * last_per_s : *listed * guess_per_s_);
  }
}

void rate_search::refine() {
  const double width = (edge_quantile(0.975) / edge_quantile(0.025)) - 1;
  const bool is_tight = refinements_ >= fewest_refinements &&
                        width <= tight_interval * std::sqrt(reference_budget_s / limits_.budget_s);
  const double left_s = ((1 - confirm_share) * limits_.budget_s) - spent_s_;
  if (is_tight || left_s < limits_.step_s / 2) {
    confirm(HUGE_VAL);
    return;
  }
  const edge_estimate& lowest = *std::ranges::min_element(
      edges_, {}, [](const edge_estimate& e) { return e.quantile_per_s(0.5); });
  const double offset =
      refine_offsets.at(static_cast<std::size_t>(refinements_++) % refine_offsets.size());
  const double factor = std::min(largest_offset_factor, std::exp(offset / lowest.slope()));
  try_next(search_phase::refine, factor * lowest.quantile_per_s(0.5));
}

void rate_search::confirm(double at_most_per_s) {
  try_next(search_phase::confirm,
           anything_failed_ ? std::min(at_most_per_s, safe_rate()) : at_most_per_s);
  ++confirmations_;
}

void rate_search::try_next(search_phase phase, double rate_per_s) {
  const double rate = three_digits(rate_per_s);
  next_ = probe{.rate_per_s = rate, .length_s = length_of(phase, rate), .phase = phase};
}

double rate_search::length_of(search_phase phase, double rate_per_s) const {
  const double budget_s = limits_.budget_s;
  if (phase == search_phase::confirm) {
    return std::max(limits_.step_s, confirm_share * budget_s / (confirmations_ == 0 ? 1 : 2));
  }
  // A queue needs time to grow to a long latency limit.
  const auto longest_ns = std::ranges::max(objectives_, {}, &objective::limit_ns).limit_ns;
  const double wanted_s =
      std::max(1.2 * attempts_needed_ / rate_per_s, 20 * static_cast<double>(longest_ns) / 1e9);
  if (phase == search_phase::ramp) {
    return std::max(limits_.step_s / 2,
                    std::min({wanted_s, budget_s / 24, limits_.longest_step_s}));
  }
  const double length_s =
      std::max(limits_.step_s, std::min({wanted_s, budget_s / 8, limits_.longest_step_s}));
  return std::min(length_s, ((1 - confirm_share) * budget_s) - spent_s_);
}

double rate_search::edge_quantile(double q) const {
  double lowest = HUGE_VAL;
  for (const edge_estimate& e : edges_) lowest = std::min(lowest, e.quantile_per_s(q));
  return lowest;
}

// At low rates, one minute has so few attempts that it often fails just below the limit. The rate
// is lowered for that, but by 30 % at most.
double rate_search::safe_rate() const {
  constexpr int most_reductions = 12;
  constexpr double reduction = 0.97;
  double rate = edge_quantile(0.025) / blind_spot;
  for (int i = 0; i < most_reductions; ++i) {
    const auto is_likely = [rate](const edge_estimate& e) {
      return e.chance_of_passing(margin * rate, 60) >= wanted_chance;
    };
    if (std::ranges::all_of(edges_, is_likely)) break;
    rate *= reduction;
  }
  return rate;
}

}  // namespace lockmark::capacity
