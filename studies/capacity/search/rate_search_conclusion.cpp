// What the steps of a rate search say about the floor, the limit and the budget.
#include <algorithm>
#include <cmath>

#include "studies/capacity/search/floor_estimate.hpp"
#include "studies/capacity/search/rate_search.hpp"

namespace lockmark::capacity {
namespace {

constexpr double interval_tail = 0.025;

// Whether the load generator or its host caused most of the lateness up to this rate and of the
// rare stalls.
bool host_caused_most(const objective_evidence& e, double low_per_s) {
  double balance_s = 0;
  for (const step_sample& s : e.steps()) {
    double late_s = s.rate_per_s <= low_per_s ? s.late.share * s.length_s() : 0;
    late_s = std::max(late_s, s.rare_stall_s());
    balance_s += s.disturbed ? late_s : -late_s;
  }
  return balance_s > 0;
}

}  // namespace

const objective_evidence& rate_search::tightest() const {
  return *std::ranges::min_element(
      evidence_, {}, [](const objective_evidence& e) { return e.edge().quantile_per_s(0.5); });
}

double rate_search::chance_of_no_limit() const {
  double chance = 0;
  for (const objective_evidence& e : evidence_)
    chance = std::max(chance, e.edge().chance_of_no_limit());
  return chance;
}

bool rate_search::floor_breaks(const objective_evidence& e, double floor_doubt) const {
  return bound_floor(e.steps(), floor_steps_per_s(), floor_doubt).low > e.allowed();
}

// The model does not explain steps in which most attempts are late, so they are checked directly.
bool rate_search::suspects_floor() const {
  const auto is_high = [this](const objective_evidence& e) {
    const double floor = bound_floor(e.steps(), floor_steps_per_s(), interval_tail).value;
    return floor * (1 - e.allowed()) > 5 * e.allowed() * (1 - floor);
  };
  return chance_of_no_limit() > 0.6 || std::ranges::any_of(evidence_, is_high);
}

// Stalls come and go, so they end a search only after half of its budget. A lock that is late
// with most attempts in every step ends it at once.
bool rate_search::is_hopeless() const {
  const bool is_descending = next_ && next_->phase == search_phase::ramp;
  return std::ranges::any_of(evidence_, [&](const objective_evidence& e) {
    const bool is_always_late =
        !is_descending && std::ranges::all_of(e.steps(), [&e](const step_sample& s) {
          return s.late.share > (1 + e.allowed()) / 2 || s.late.attempts == 0;
        });
    if (is_always_late) return floor_breaks(e, interval_tail);
    return spent_s_ >= limits_.budget_s / 2 && floor_breaks(e, 0.001);
  });
}

// The wanted rate needs the same margin as any other, and the later steps must not contradict it.
const confirmation* rate_search::best_confirmation() const {
  const confirmation* const near_limit = is_confirmed_ && confirmation_ ? &*confirmation_ : nullptr;
  if (next_ || !wanted_ || !holds(*wanted_)) return near_limit;
  const double rate = wanted_->rate_per_s();
  const bool has_margin = rate <= operating_share * tightest().estimate_per_s();
  const bool is_higher = near_limit == nullptr || rate > near_limit->rate_per_s();
  return has_margin && is_higher ? &*wanted_ : near_limit;
}

search_conclusion rate_search::conclusion() const {
  search_conclusion c;
  c.attempts_needed = std::llround(attempts_needed_);
  c.floor.high = 1;
  if (evidence_.front().steps().empty()) return c;
  if (confirmation_) c.confirmation_attempts = confirmation_->attempts();
  if (const confirmation* const blocks = best_confirmation()) {
    c.ending = search_ending::confirmed;
    c.confirmed_per_s = blocks->rate_per_s();
    c.confirmation_attempts = blocks->attempts();
  }
  conclude_floor(c);
  if (c.ending == search_ending::no_rate) return c;
  conclude_limit(c);
  if (!c.confirmed_per_s) explain_failure(c);
  return c;
}

void rate_search::conclude_floor(search_conclusion& c) const {
  double worst = -1;
  for (std::size_t i = 0; i < objectives_.size(); ++i) {
    const objective_evidence& e = evidence_[i];
    bounds floor = bound_floor(e.steps(), floor_steps_per_s(), interval_tail);
    const bounds stalled = bound_stalled_share(e.steps(), e.low_per_s(), interval_tail);
    const bool breaks = !c.confirmed_per_s && !next_ && floor.low > e.allowed();
    if (!breaks && (confirmation_ || floor.high >= 1)) {
      const double low_per_s = confirmation_ ? confirmation_->rate_per_s() : e.estimate_per_s();
      floor = bound_floor(e.steps(), low_per_s, interval_tail);
      floor.low = std::min(floor.low, e.allowed());
      floor.value = std::clamp(stalled.value, floor.value, std::max(floor.value, floor.high));
    }
    floor.high = std::max(floor.high, stalled.high);
    const double danger = breaks ? HUGE_VAL : floor.high / e.allowed();
    if (danger <= worst) continue;
    worst = danger;
    c.floor = floor;
    c.floor_objective = i;
    if (!breaks) continue;
    c.ending = search_ending::no_rate;
    c.blames_host = !floor_breaks(e.undisturbed(), interval_tail);
  }
}

void rate_search::conclude_limit(search_conclusion& c) const {
  const objective_evidence& e = tightest();
  std::optional<rate_interval> limit = e.limit();
  if (!limit || chance_of_no_limit() > 0.5) return;
  for (const objective_evidence& other : evidence_) {
    if (const auto its = other.limit()) limit->low = std::min(limit->low, its->low);
  }
  if (c.confirmed_per_s) {
    // If the rate was derived from the estimate, the confirmation changes only the interval.
    const bool was_derived = confirmation_ && c.confirmed_per_s == confirmation_->rate_per_s() &&
                             *c.confirmed_per_s >= 0.99 * operating_share * chosen_from_per_s_;
    limit->estimate = std::max(was_derived ? chosen_from_per_s_ : limit->estimate,
                               *c.confirmed_per_s / operating_share);
  }
  const objective_evidence rest = e.undisturbed();
  if (rest.steps().size() < e.steps().size()) {
    constexpr double same_limit = 1.15;
    const auto without = rest.steps().empty() ? std::nullopt : rest.limit();
    c.blames_host = !without || without->high > same_limit * limit->high;
    if (without && !c.blames_host) limit->high = std::max(limit->high, without->high);
  }
  const double estimate = three_digits_up(limit->estimate);
  const double high = std::min(limit->high, limits_.ceiling_per_s);
  c.limit = {.low = limit->low > 0 ? three_digits(std::min(limit->low, estimate)) : 0,
             .estimate = estimate,
             .high = std::max(estimate, three_digits_up(high))};
}

void rate_search::explain_failure(search_conclusion& c) const {
  const objective_evidence& e = tightest();
  const double rate = 0.7 * e.estimate_per_s();
  // The confirmation should pass nine times in ten, although its rate is close to the limit.
  const double slope = std::max(1.0, e.edge().slope() / 1.5);
  const double level = std::clamp(std::pow(operating_share, slope), 0.2, 0.72);
  const double bursts = level * std::pow(1.8 / (1 - level), 2);
  const double attempts = std::max(attempts_needed_, bursts / e.allowed());
  // Less than half of a budget is spent in blocks.
  const double needed_s = 2.8 * attempts / rate;
  const bool may_have_floor =
      chance_of_no_limit() > 0.2 || suspects_floor() ||
      std::ranges::any_of(evidence_, &objective_evidence::stalls_may_break_it);
  const bool had_too_few = static_cast<double>(c.confirmation_attempts) < attempts_needed_;
  const bool is_short = !may_have_floor && (had_too_few || needed_s > limits_.budget_s);
  if (is_short || next_) {
    c.ending = search_ending::too_few_attempts;
    c.attempts_needed = std::max(std::llround(attempts), c.confirmation_attempts + 1LL);
    if (is_short) c.needed_budget_s = 10 * std::ceil(std::max(needed_s, 2 * limits_.budget_s) / 10);
    return;
  }
  c.ending = search_ending::unsteady;
  const double low_per_s = confirmation_ ? confirmation_->rate_per_s() : rate;
  c.blames_host = c.blames_host || host_caused_most(evidence_[c.floor_objective], low_per_s);
}

}  // namespace lockmark::capacity
