#include "studies/capacity/search/rate_search.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

namespace lockmark::capacity {
namespace {

// Multiples of the guess. The ramp doubles the rate up to `gentle_from`.
constexpr double first_share = 0.1;
constexpr double gentle_from = 0.39;
constexpr double highest_share = 20;
constexpr double ramp_factor = 1.4;
constexpr double descent_factor = 4;
// Refining steps alternate between these distances from the limit, in log odds of being late.
// Steps above the limit see more late attempts and therefore carry more information.
constexpr std::array refine_offsets{1.0, -0.3};
constexpr std::array scarce_offsets{1.9, 1.2};  // if attempts are scarce
constexpr int fewest_refinements = 6;
// Refining ends early once high / low of the posterior is this small. The value applies to a budget
// of `reference_budget_s`, and a larger budget asks for more precision.
constexpr double tight_interval = 0.06;
constexpr double reference_budget_s = 120;
// Shares of the budget. The confirmation gets more than the least if it needs more attempts.
constexpr double trying_wanted = 0.2;
constexpr double least_confirming = 0.4;
constexpr double most_confirming = 0.7;
constexpr double confirming_enough = 0.25;  // of `enough_per_s`, if the blocks leave no doubt
constexpr double separating = 1.0 / 120;    // each step between two blocks
constexpr double usual_blocks = 6;
constexpr double usual_pause_s = 0.2;
constexpr double shortest_step_s = 0.4;

// A queue that starts empty needs this time to grow to the latency limit at a slight overload.
double queue_growth_s(const objective& goal) {
  return 20 * static_cast<double>(goal.limit_ns) / 1e9;
}

// A step that fails by less may have met a stall, and a higher rate shows whether the load matters.
bool is_far_above(const probe_result& r) {
  const auto is_within_reach = [](const probe_result::against& o) {
    return o.late.share / (1 - o.late.share) < 5 * o.allowed / (1 - o.allowed);
  };
  const bool has_failures = r.overloaded || r.dropped > 0 || r.granted_share < enough_granted;
  return judge(r) == outcome::fails &&
         (has_failures || !std::ranges::all_of(r.objectives, is_within_reach));
}

}  // namespace

rate_search::rate_search(std::vector<objective> objectives, double guess_per_s,
                         search_limits limits)
    : objectives_(std::move(objectives)),
      guess_per_s_(std::min(guess_per_s, limits.ceiling_per_s)),
      limits_(limits) {
  for (const objective& o : objectives_) {
    evidence_.emplace_back(o, limits_.ceiling_per_s);
    attempts_needed_ = std::max(attempts_needed_, static_cast<double>(o.attempts_needed()));
  }
  if (limits_.expects_refusals) add_grant_objective();
  // The time to compute an estimate grows with the number of steps.
  const double shortest_s = std::min(limits_.budget_s / 60, limits_.longest_step_s);
  limits_.step_s = std::clamp(limits_.step_s, shortest_s, limits_.budget_s / 16);
  const double sparse_per_s = attempts_needed_ / limits_.budget_s;
  floor_per_s_ = std::min(guess_per_s_ / 20, std::max(guess_per_s_ / 50, 3 * sparse_per_s));
  if (limits_.enough_per_s > 0)
    enough_per_s_ = three_digits_up(std::max(limits_.enough_per_s, 2 * sparse_per_s));
  start_with_wanted();
  if (!next_) try_next(search_phase::ramp, first_share * guess_per_s_);
}

double rate_search::warmup_per_s() const {
  const double first_ramp_per_s = three_digits(first_share * guess_per_s_);
  return next_ ? std::min(next_->rate_per_s, first_ramp_per_s) : first_ramp_per_s;
}

void rate_search::set_budget(double budget_s) {
  limits_.budget_s = budget_s;
  if (next_) next_->length_s = std::min(next_->length_s, std::max(left_s(), shortest_step_s));
}

// A rate too low to collect enough attempts is raised. One far above the guess would only overload
// the server.
void rate_search::start_with_wanted() {
  constexpr double spare_attempts = 1.35;
  constexpr double far_above = 4;
  const double wanted = limits_.wanted_per_s;
  if (wanted <= 0 || wanted > std::min(far_above * guess_per_s_, limits_.ceiling_per_s)) return;
  const double attempts = spare_attempts * attempts_needed_;
  const double usual_s = trying_wanted * limits_.budget_s;
  const double length_s = std::clamp(attempts / wanted, usual_s, 1.75 * usual_s);
  const double lowest_per_s = attempts / length_s;
  if (lowest_per_s > std::max(1.001 * wanted, guess_per_s_ / 2)) return;
  wanted_.emplace(three_digits_up(std::max(wanted, 0.999 * lowest_per_s)));
  try_next(search_phase::confirm, wanted_->rate_per_s(), length_s / confirmation::fewest_blocks);
}

void rate_search::try_wanted(const probe& last, const probe_result& r) {
  if (!wanted_) return;
  wanted_->add(r);
  const double rate = last.rate_per_s;
  const auto blocks_left = static_cast<double>(confirmation::fewest_blocks - wanted_->blocks());
  if (wanted_->is_lost(blocks_left * rate * last.length_s)) {
    has_met_wanted_ = false;
    try_next(search_phase::ramp, first_share * guess_per_s_);
  } else if (blocks_left > 0) {
    try_next(search_phase::confirm, rate, last.length_s);
  } else {
    has_met_wanted_ = anything_held_ = true;
    try_next(search_phase::ramp, std::max(first_share * guess_per_s_, ramp_factor * rate));
  }
}

// A low percentile does not show failed attempts, so their share becomes an objective of its own.
// It needs as many attempts as p99, which is why it applies only if requests are known to fail.
void rate_search::add_grant_objective() {
  const auto covers_it = [](const objective_evidence& e) {
    return e.allowed() <= 1.001 * (1 - enough_granted);
  };
  if (std::ranges::any_of(evidence_, covers_it)) return;
  const objective granted{.quantile = enough_granted, .limit_ns = objectives_.front().limit_ns};
  attempts_needed_ = std::max(attempts_needed_, static_cast<double>(granted.attempts_needed()));
  objective_evidence& added = evidence_.emplace_back(granted, limits_.ceiling_per_s);
  for (const step_sample& earlier : grant_samples_) added.add(earlier);
}

void rate_search::add_evidence(const probe& step, const probe_result& r) {
  for (std::size_t i = 0; i < objectives_.size(); ++i) evidence_[i].add(evidence_of(step, r, i));
  if (misses_only_grants(r)) add_grant_objective();
  grant_samples_.push_back(sample_of(step.rate_per_s, with_grant_objective(r), objectives_.size()));
  if (evidence_.size() > objectives_.size()) evidence_.back().add(grant_samples_.back());
}

void rate_search::add_closing_step(const probe& step, const probe_result& r) {
  add_evidence(step, r);
  is_confirmed_ = is_confirmed_ && confirmation_ && holds(*confirmation_);
}

outcome rate_search::tell(const probe_result& measured, double took_s) {
  if (!next_) return judge(measured);
  const probe done = *std::exchange(next_, std::nullopt);
  spent_s_ += took_s;
  highest_per_s_ = std::max(highest_per_s_, done.rate_per_s);
  add_evidence(done, measured);
  const probe_result r =
      evidence_.size() > objectives_.size() ? with_grant_objective(measured) : measured;
  const bool is_block = done.phase == search_phase::confirm;
  if (is_block && confirmation_) confirmation_->add(measured);
  if (wanted_ && !has_met_wanted_.has_value()) {
    try_wanted(done, measured);
  } else if (is_confirming_) {
    confirm(done);
  } else if (done.phase == search_phase::ramp) {
    ramp(done, r);
  } else {
    refine();
  }
  if (!is_confirmed_ && is_hopeless()) next_.reset();
  if (!is_block) return judge(r);
  return lies_within(r) ? outcome::passes : outcome::fails;
}

// A short step can meet the objective far above the limit, because it ends while its queue is still
// growing. It therefore shows only that the lock sustains the rate that was granted.
step_sample rate_search::evidence_of(const probe& step, const probe_result& r,
                                     std::size_t objective) const {
  step_sample sample = sample_of(step.rate_per_s, r, objective);
  const auto& goal = objectives_[objective];
  if (limits_.has_steady_arrivals && step.length_s < queue_growth_s(goal) && r.granted_per_s > 0 &&
      !sample.overloaded && sample.late.share <= goal.allowed()) {
    sample.rate_per_s = std::min(sample.rate_per_s, r.granted_per_s);
  }
  return sample;
}

void rate_search::ramp(const probe& last, const probe_result& r) {
  const bool is_broken = is_far_above(r);
  (is_broken ? anything_failed_ : anything_held_) = true;
  const double rate = last.rate_per_s;
  const double share_spent = spent_s_ / limits_.budget_s;
  if (is_broken && !anything_held_ && share_spent < most_confirming && descend(rate, r)) return;
  const bool shows_enough = operating_share * rate >= enough_per_s_ * (1 - 1e-9);
  const bool is_at_top = rate >= std::min(highest_share * guess_per_s_, limits_.ceiling_per_s);
  if (anything_failed_ || share_spent >= least_confirming || is_at_top) {
    refine();
  } else if (!shows_enough) {
    try_next(search_phase::ramp, rate * (rate < gentle_from * guess_per_s_ ? 2 : ramp_factor));
  } else if (std::ranges::all_of(r.objectives,
                                 [](auto& o) { return o.late.share < o.allowed / 4; })) {
    start_confirmation(enough_per_s_);
  } else {
    try_next(search_phase::refine, rate);
  }
}

// Returns false if a lower rate would show nothing new.
bool rate_search::descend(double from_per_s, const probe_result& r) {
  constexpr double fewest_attempts = 8;
  const double rate = three_digits(from_per_s / descent_factor);
  const double usual_s = length_of(search_phase::ramp, rate);
  const bool has_queue = r.overloaded || r.granted_share < enough_granted;
  const bool is_mostly_late =
      std::ranges::any_of(r.objectives, [](const auto& o) { return o.late.share > 0.5; });
  if (!has_queue && !is_mostly_late && rate < floor_per_s_) return false;
  if (fewest_attempts / rate > (has_queue ? limits_.budget_s / 6 : usual_s)) return false;
  floor_per_s_ = std::min(floor_per_s_, rate);
  try_next(search_phase::ramp, rate, std::max(usual_s, fewest_attempts / rate));
  return true;
}

void rate_search::refine() {
  const edge_estimate& edge = tightest().edge();
  const double planned = planned_per_s();
  const double budget_s = limits_.budget_s;
  const auto turn = static_cast<std::size_t>(refinements_++);
  if (suspects_floor()) {
    try_next(search_phase::refine, floor_per_s_ * (turn % 4 == 3 ? 8 : 1));
    return;
  }
  const double width = (edge.quantile_per_s(0.975) / edge.quantile_per_s(0.025)) - 1;
  const bool is_tight = refinements_ > fewest_refinements &&
                        width <= tight_interval * std::sqrt(reference_budget_s / budget_s);
  const double needed_s = confirmation_s(planned);
  const double reserved_s =
      std::clamp(1.08 * needed_s, least_confirming * budget_s, most_confirming * budget_s);
  const bool is_at_top = tightest().estimate_per_s() >= highest_share * guess_per_s_;
  // A confirmation also needs a limit to keep its margin from, while there is time to find one.
  const bool is_due = left_s() - (limits_.step_s / 2) <= reserved_s &&
                      (tightest().limit() || left_s() < 0.7 * reserved_s);
  if ((is_tight || is_due || is_at_top || planned >= 0.999999 * enough_per_s_) &&
      needed_s <= left_s()) {
    start_confirmation(planned);
    return;
  }
  // If time is slightly short for the attempts, the blocks can judge a slightly higher rate.
  if (is_due && !confirmation_ && needed_s < 1.25 * left_s()) {
    const double stretched = 1.05 * planned * needed_s / left_s();
    if (stretched <= operating_share * tightest().estimate_per_s() &&
        confirmation_s(stretched) <= left_s()) {
      start_confirmation(stretched);
      return;
    }
  }
  const bool is_scarce = needed_s > budget_s / 4 && edge.slope() < 2;
  const double offset = (is_scarce ? scarce_offsets : refine_offsets).at(turn % 2);
  double wanted = edge.quantile_per_s(0.5) * std::exp(offset / edge.slope());
  if (offset < 0) wanted = std::min(wanted, edge.quantile_per_s(0.25));
  const double rate = std::min(std::max(wanted, floor_per_s_ / 2), ramp_factor * highest_per_s_);
  double length_s = length_of(search_phase::refine, rate);
  if (left_s() > reserved_s)
    length_s = std::min(length_s, std::max(left_s() - reserved_s, limits_.step_s / 2));
  try_next(search_phase::refine, rate, length_s);
}

void rate_search::start_confirmation(double rate_per_s) {
  confirmation_.emplace(three_digits(rate_per_s));
  chosen_from_per_s_ = tightest().estimate_per_s();
  is_confirming_ = true;
  try_block();
}

// The rest of the budget goes to the confirmation even if the limit is clear, because only time
// reveals rare stalls.
void rate_search::confirm(const probe& last) {
  if (!confirmation_) return;
  if (last.phase != search_phase::confirm) {
    try_block();
  } else if (should_start_again(*confirmation_)) {
    // Another confirmation would discard a block that the host disturbed, so none may follow.
    failed_per_s_ = confirmation_->was_disturbed() ? 0 : confirmation_->rate_per_s();
    is_confirming_ = false;
    refine();
  } else {
    const double rate = confirmation_->rate_per_s();
    const double budget_s = limits_.budget_s;
    const double measured_s = static_cast<double>(confirmation_->attempts()) / rate;
    const bool is_enough = rate >= enough_per_s_ &&
                           measured_s >= 0.8 * confirming_enough * budget_s &&
                           holds(*confirmation_);
    if (!is_enough && left_s() > (3 * separator_s()) + (2 * usual_pause_s))
      try_next(search_phase::refine, rate / operating_share, separator_s());
  }
  is_confirmed_ = !next_ && is_confirming_ && holds(*confirmation_);
}

bool rate_search::holds(const confirmation& blocks) const {
  return static_cast<double>(blocks.attempts()) >= attempts_needed_ && blocks.holds(evidence_);
}

bool rate_search::should_start_again(const confirmation& blocks) const {
  if (suspects_floor()) return true;
  const double rate = blocks.rate_per_s();
  const bool is_first = std::isinf(failed_per_s_);
  const bool is_too_high = blocks.is_lost(rate * left_s()) || (is_first && blocks.is_marginal()) ||
                           tightest().edge().quantile_per_s(0.4) < rate;
  const double lower = std::min(planned_per_s(), operating_share * rate);
  const bool has_time = std::max(confirmation_s(lower), limits_.budget_s / 5) <= left_s();
  // A lower rate does not help against the host.
  return is_too_high && has_time && !blocks.was_disturbed();
}

double rate_search::separator_s() const {
  return std::max(shortest_step_s, separating * limits_.budget_s);
}

// Divides the time for the confirmation evenly among its remaining blocks.
void rate_search::try_block() {
  if (!confirmation_) return;
  const double rate = confirmation_->rate_per_s();
  const double budget_s = limits_.budget_s;
  const double gap_s = separator_s() + (2 * usual_pause_s);
  const double usual_s = least_confirming * budget_s / usual_blocks;
  const double missing = confirmation::fewest_blocks - static_cast<double>(confirmation_->blocks());
  const double blocks = std::max({1.0, missing, std::round(left_s() / (usual_s + gap_s))});
  double length_s = ((left_s() - usual_pause_s + gap_s) / blocks) - gap_s;
  if (rate >= enough_per_s_) {
    const double wanted_s = std::max(confirming_enough * budget_s, 1.25 * attempts_needed_ / rate);
    length_s = std::min(length_s, wanted_s / 4);
  }
  try_next(search_phase::confirm, rate, std::max(length_s, shortest_step_s));
}

// Ends the search instead if the budget has no room for the step.
void rate_search::try_next(search_phase phase, double rate_per_s, double length_s) {
  if (phase == search_phase::ramp)
    rate_per_s = std::min(rate_per_s, three_digits_up(enough_per_s_ / operating_share));
  const double rate = three_digits(rate_per_s);
  if (length_s <= 0) length_s = length_of(phase, rate);
  if (spent_s_ > 0) {
    if (left_s() - usual_pause_s < std::min(length_s, shortest_step_s)) return;
    length_s = std::min(length_s, left_s() - usual_pause_s);
  }
  next_ = probe{.rate_per_s = rate, .length_s = length_s, .phase = phase};
}

double rate_search::length_of(search_phase phase, double rate_per_s) const {
  const double growth_s = queue_growth_s(std::ranges::max(objectives_, {}, &objective::limit_ns));
  const double wanted_s = std::max(1.2 * attempts_needed_ / rate_per_s, growth_s);
  const bool is_ramp = phase == search_phase::ramp;
  return std::max(
      limits_.step_s / (is_ramp ? 2 : 1),
      std::min({wanted_s, limits_.budget_s / (is_ramp ? 30 : 12), limits_.longest_step_s}));
}

// The time that a confirmation of this rate needs for its attempts, including the gaps.
double rate_search::confirmation_s(double rate_per_s) const {
  const double gaps_s = (usual_blocks - 1) * (separator_s() + (2.5 * usual_pause_s));
  return ((attempts_needed_ + (2.5 * std::sqrt(attempts_needed_))) / rate_per_s) + gaps_s;
}

// A rate that failed its confirmation counts as an upper bound of the limit.
double rate_search::planned_per_s() const {
  double rate = std::min(enough_per_s_, operating_share * failed_per_s_);
  for (const objective_evidence& e : evidence_) rate = std::min(rate, e.planned_per_s());
  return rate;
}

}  // namespace lockmark::capacity
