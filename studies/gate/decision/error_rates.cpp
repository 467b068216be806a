#include "studies/gate/decision/error_rates.hpp"

#include <algorithm>
#include <cmath>

namespace lockmark::gate {
namespace {

constexpr double tolerated_error_ratio = 1.2;
constexpr double sigmas_beyond_chance = 3.5;
// This many pairs are enough if the candidate has this many times the errors, and is worse in each.
constexpr double pairs_for_plain_errors = 3;
constexpr double plain_error_ratio = 5;

// If the candidate's rate were just tolerable, each error would be its own with a known
// probability.
bool has_more_errors_beyond_chance(const error_count& baseline, const error_count& candidate) {
  const auto errors = static_cast<double>(baseline.failed + candidate.failed);
  const double weight = tolerated_error_ratio * static_cast<double>(candidate.calls);
  const double own = weight / std::max(1.0, weight + static_cast<double>(baseline.calls));
  return static_cast<double>(candidate.failed) >
         errors * own + sigmas_beyond_chance * std::sqrt(errors * own * (1 - own));
}

}  // namespace

void error_count::add(const error_count& more) {
  failed += more.failed;
  calls += more.calls;
  if (more.top_error_count <= top_error_count) return;
  top_error = more.top_error;
  top_error_count = more.top_error_count;
}

double error_count::rate() const {
  return calls == 0 ? 0 : static_cast<double>(failed) / static_cast<double>(calls);
}

void error_rates::add_to_baseline(const error_count& of_run) {
  baseline_.add(of_run);
  baseline_of_pair_.add(of_run);
}

void error_rates::add_to_candidate(const error_count& of_run) {
  candidate_.add(of_run);
  candidate_of_pair_.add(of_run);
}

void error_rates::end_pair() {
  ++pairs_;
  if (candidate_of_pair_.rate() > baseline_of_pair_.rate()) ++worse_pairs_;
  if (candidate_of_pair_.rate() < baseline_of_pair_.rate()) ++better_pairs_;
  candidate_of_pair_ = {};
  if (!is_baseline_stored_) baseline_of_pair_ = {};
}

decision error_rates::decide() const {
  if (!has_more_errors_beyond_chance(baseline_, candidate_)) return decision::pass;
  const bool is_plain = pairs_ >= pairs_for_plain_errors && worse_pairs_ == pairs_ &&
                        candidate_.rate() >= plain_error_ratio * baseline_.rate();
  const bool passes_sign_test =
      worse_pairs_ - better_pairs_ > sigmas_beyond_chance * std::sqrt(worse_pairs_ + better_pairs_);
  if (is_plain || passes_sign_test) return decision::regression;
  return worse_pairs_ > better_pairs_ + 1 ? decision::inconclusive : decision::pass;
}

}  // namespace lockmark::gate
