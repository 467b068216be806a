#include "studies/gate/decision/session.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "harness/base/stats/median.hpp"
#include "harness/base/stats/random.hpp"
#include "studies/gate/decision/counts.hpp"
#include "studies/gate/decision/large_effects.hpp"

namespace lockmark::gate {
namespace {

// A metric is given up if it could not be compared in most pairs, once there are this many rounds.
constexpr std::size_t rounds_before_giving_up = 5;
constexpr std::size_t pairs_for_server_count = 3;
constexpr double tolerated_of_varying_count = 0.05;
// A restart takes about this long, so it pays to keep the processes for shorter blocks.
constexpr double round_seconds = 1.5;

// An amount of evidence: a number of pairs, or fewer pairs that took some time to measure.
struct milestone {
  std::size_t pairs;
  std::size_t fewer_pairs;
  double seconds;

  bool is_reached(std::size_t pairs_taken, double seconds_taken) const {
    return pairs_taken >= pairs || (pairs_taken >= fewer_pairs && seconds_taken >= seconds);
  }
};

// 30 pairs rarely miss a slowdown in a tenth of the blocks, and 15 pairs one in a fifth.
constexpr milestone enough_for_pooled{30, 15, 30};
constexpr milestone enough_for_noise{80, 48, 25};
constexpr double most_seconds = 60;
// More blocks gain little, because the stored side does not grow.
constexpr std::size_t enough_against_stored = 60;

double seconds_in(const round_blocks& blocks) {
  double sum = 0;
  for (const block& b : blocks) sum += b.seconds;
  return sum;
}

bool continues(const std::vector<round_blocks>& side, const block& next) {
  return !next.process.empty() && side.back().back().process == next.process;
}

std::vector<double> as_worsening(const metric& m, std::vector<double> values) {
  for (double& value : values) value = worsening(m, 1, value);
  return values;
}

std::vector<difference> pooled_differences(const metric& m, std::size_t index, const samples& all) {
  const std::vector<double> from = pooled_by_round(m, index, all.baseline);
  const std::vector<double> to = pooled_by_round(m, index, all.candidate);
  std::vector<difference> found(to.size());
  for (std::size_t r = 0; r < to.size(); ++r) {
    found[r].value = worsening(m, from[r], to[r]);
    for (std::size_t i = 0; i < all.candidate[r].size(); ++i) {
      const difference d = difference_of(m, index, all.baseline[r][i], all.candidate[r][i]);
      found[r].may_be_lower |= d.may_be_lower;
      found[r].may_be_higher |= d.may_be_higher;
    }
  }
  return found;
}

}  // namespace

std::string order_of_sides(std::uint64_t seed, std::size_t pairs) {
  constexpr std::uint64_t stream = 0x6f72646572;  // the loads use the seed as well
  stats::random_source random(seed, stream);
  std::string all;
  while (all.size() < pairs) all += random.below(2) == 0 ? 'b' : 'c';
  if (!all.empty()) all.front() = 'b';
  return all;
}

session::session(std::vector<metric> metrics, std::vector<block> stored)
    : metrics_(std::move(metrics)), stored_runs_(stored.size()) {
  all_.is_paired = stored.empty();
  all_.baseline = rounds_of(stored);
  stored_processes_ = all_.baseline.size();
  if (stored_processes_ >= least_stored) return;
  // With so few processes, only the single runs show how much the baseline varies.
  for (block& b : stored) b.process.clear();
  all_.baseline = rounds_of(std::move(stored));
}

bool session::wants_more() const {
  return !spoiled_ && !failed_ && !settled_;
}

void session::add(pair p) {
  // A round goes on as long as one of its processes does.
  if (!is_round_open_ ||
      (!continues(all_.baseline, p.baseline) && !continues(all_.candidate, p.candidate))) {
    all_.baseline.emplace_back();
    all_.candidate.emplace_back();
  }
  all_.baseline.back().push_back(std::move(p.baseline));
  all_.candidate.back().push_back(std::move(p.candidate));
  after_block();
}

void session::add(block candidate) {
  if (!is_round_open_ || !continues(all_.candidate, candidate)) all_.candidate.emplace_back();
  all_.candidate.back().push_back(std::move(candidate));
  after_block();
}

void session::after_block() {
  const block& latest = all_.candidate.back().back();
  ++pairs_;
  seconds_ += latest.seconds;
  if (is_far_worse_) look_for_large_effect();
  is_round_open_ = !is_round_full();
  settled_ = latest.violations > 0 || large_effect_ || is_settled();
  if (!is_round_open_ && all_.is_paired) seems_worse_ = seems_worse();
}

void session::look_for_large_effect() {
  const bool can_fail = all_.is_paired || stored_runs_ >= least_stored;
  is_far_worse_ = false;
  for (std::size_t index = 0; index < metrics_.size(); ++index) {
    is_far_worse_ = is_far_worse_ || has_wide_gap(metrics_[index], index, all_);
    if (can_fail && !large_effect_ && is_large_effect_proven(metrics_[index], index, all_)) {
      large_effect_ = index;
    }
  }
}

// Confirming a plain regression takes a number of rounds, however many pairs they have.
bool session::seems_worse() const {
  constexpr double loose_error = 0.1;
  for (std::size_t index = 0; index < metrics_.size(); ++index) {
    const metric& m = metrics_[index];
    if (m.exact || m.is_pooled()) continue;
    if (test_of(m, index)->is_above(std::log1p(m.tolerated), loose_error)) return true;
  }
  return false;
}

void session::end_round() {
  if (std::exchange(is_round_open_, false)) settled_ = settled_ || is_settled();
}

void session::spoil(std::string sentence) {
  spoiled_ = std::move(sentence);
}

void session::fail(std::string sentence) {
  failed_ = std::move(sentence);
}

bool session::has_pooled_metric() const {
  return std::ranges::any_of(metrics_, &metric::is_pooled);
}

bool session::is_round_full() const {
  const round_blocks& blocks = all_.candidate.back();
  // Only the pooled metrics need many more pairs than rounds.
  if (!has_pooled_metric() || blocks.back().process.empty()) return true;
  if (blocks.size() >= most_pairs_in_round || rounds() > most_rounds) return true;
  if (blocks.size() >= most_pairs_in_round / 2 && (seems_worse_ || is_far_worse_)) return true;
  if (prefers_speed_ && rounds() <= first_rounds &&
      blocks.size() * first_rounds >= enough_for_pooled.pairs)
    return true;
  if (all_.is_paired) {
    return std::min(seconds_in(blocks), seconds_in(all_.baseline.back())) >= round_seconds;
  }
  const bool stored_are_single = all_.baseline.size() == stored_runs_;
  return stored_are_single || seconds_in(blocks) >= round_seconds;
}

bool session::is_look() const {
  return !is_round_open_ && (all_.is_paired || rounds() % first_rounds == 0);
}

bool session::may_pass() const {
  return rounds() >= first_rounds &&
         (!has_pooled_metric() || enough_for_pooled.is_reached(pairs_, seconds_));
}

// From here on, a metric may pass with the wider margins that a noisy machine needs.
bool session::is_final() const {
  return is_last() || enough_for_noise.is_reached(pairs_, seconds_);
}

bool session::is_last() const {
  if (rounds() >= most_rounds) return true;
  if (!all_.is_paired) return is_look() && pairs_ >= enough_against_stored;
  return pairs_ >= most_rounds && seconds_ >= most_seconds && !seems_slow_at_times();
}

// Such a suspicion is worth the remaining rounds.
bool session::seems_slow_at_times() const {
  for (std::size_t index = 0; index < metrics_.size(); ++index) {
    if (!metrics_[index].is_pooled()) continue;
    const slow_blocks slow = count_slow_blocks(metrics_[index], index, all_);
    const auto of_candidate = static_cast<double>(slow.of_candidate);
    const double by_chance = 3 * std::sqrt(of_candidate + slow.of_baseline);
    if (of_candidate - slow.of_baseline > by_chance) return true;
  }
  return false;
}

// A server's count is exact only if it is steady on both sides.
metric session::as_compared(std::size_t index) const {
  metric m = metrics_[index];
  if (!m.exact || !m.is_counted_by_server) return m;
  const std::size_t of_baseline =
      all_.is_paired ? pairs_for_server_count : std::min(pairs_for_server_count, stored_runs_);
  m.exact = steady_count(all_.baseline, index, of_baseline) &&
            steady_count(all_.candidate, index, pairs_for_server_count);
  if (!m.exact) m.tolerated = std::max(m.tolerated, tolerated_of_varying_count);
  return m;
}

bool session::is_exact_count_worse(std::size_t index) const {
  const metric& m = metrics_[index];
  if (!m.is_counted_by_server) return is_count_worse(m, index, all_);
  return exactly_worse(m, worsening(m, stats::median(values_of(all_.baseline, index)),
                                    stats::median(values_of(all_.candidate, index))));
}

std::unique_ptr<shift_test> session::test_of(const metric& m, std::size_t index) const {
  if (all_.is_paired) {
    return std::make_unique<sequential_test>(m.is_pooled() ? pooled_differences(m, index, all_)
                                                           : round_differences(m, index, all_));
  }
  const auto by_round = [&](const std::vector<round_blocks>& side) {
    return as_worsening(
        m, m.is_pooled() ? pooled_by_round(m, index, side) : round_medians(side, index));
  };
  return std::make_unique<rank_test>(
      rank_shift::of_samples(by_round(all_.baseline), by_round(all_.candidate)),
      unpaired_doubt(index, all_), static_cast<int>(most_rounds / first_rounds));
}

decision session::regression_or_warning(const shift_test& test, double error) const {
  if (all_.is_paired || stored_processes_ >= least_stored) return decision::regression;
  const bool is_beyond_doubt =
      stored_runs_ >= least_stored && test.is_above(std::log1p(largest_lasting_difference), error);
  return is_beyond_doubt ? decision::regression : decision::warning;
}

decision session::pooled_decision(const metric& m, std::size_t index, double error) const {
  const std::unique_ptr<shift_test> test = test_of(m, index);
  const slow_blocks slow = count_slow_blocks(m, index, all_);
  const double tolerated = std::log1p(m.tolerated);
  const bool is_within = worsening(m, pooled_value(m, index, all_.baseline),
                                   pooled_value(m, index, all_.candidate)) <= tolerated;
  if (!is_within) {
    const bool is_slow_more_often =
        all_.is_paired && sequential_test(slow.excess_by_round).is_above(0, error / 2);
    if (is_slow_more_often || test->is_above(tolerated / 2, error / 2)) {
      return regression_or_warning(*test, error / 2);
    }
  }
  const std::vector<difference> each = pair_differences(m, index, all_);
  const bool is_hidden = 2 * std::ranges::count_if(each, &difference::may_be_higher) > ssize(each);
  if (!may_pass() || is_hidden || stored_runs_ == 1 || !slow.is_balanced(is_final())) {
    return decision::inconclusive;
  }
  if (is_within) return decision::pass;
  if (!is_final()) return decision::inconclusive;
  const assessment a = assess_pooled(m, index, all_);
  return std::isfinite(a.most) && a.least <= 0 ? decision::pass : decision::inconclusive;
}

decision session::timing_decision(const metric& m, std::size_t index) const {
  // The session fails anyway, so naming the other metrics with a wide gap adds no false alarm.
  if (large_effect_ && has_wide_gap(m, index, all_)) return decision::regression;
  if (!is_look()) return decision::inconclusive;
  // Two servers can have different amounts of other traffic.
  if (m.is_counted_by_server && !m.shares_server) return decision::inconclusive;
  const auto tests = std::ranges::count_if(
      metrics_, [](const metric& one) { return !one.exact || one.is_counted_by_server; });
  const double error = (most_false_alarms - large_effect_alarms) / static_cast<double>(tests);
  if (m.is_pooled()) return pooled_decision(m, index, error);
  const std::unique_ptr<shift_test> test = test_of(m, index);
  if (is_worse(m, *test, error)) return regression_or_warning(*test, error);
  const bool passes = rounds() >= first_rounds && is_acceptable(m, *test, is_final());
  return passes ? decision::pass : decision::inconclusive;
}

bool session::is_hopeless(const metric& m, std::size_t index) const {
  if (m.is_counted_by_server && !m.shares_server) return pairs_ > 2 * pairs_for_server_count;
  if (!all_.is_paired) return stored_runs_ == 1 || unpaired_doubt(index, all_).may_be_higher;
  const std::vector<difference> each = pair_differences(m, index, all_);
  return rounds() >= rounds_before_giving_up &&
         2 * std::ranges::count_if(each, &difference::is_unknown) > ssize(each);
}

// Other traffic can make a server's count useless, which must not hold up the other metrics.
bool session::is_dispensable(const metric& m, std::size_t index) const {
  if (!m.is_counted_by_server || m.exact || m.is_required) return false;
  return !m.shares_server || test_of(m, index)->estimate() <= std::log1p(m.tolerated) ||
         (is_final() && !test_of(m, index)->is_above(0, 0.025));
}

void session::drop_metric(std::size_t index) {
  const auto erase_from = [index](auto& list) {
    if (index < list.size()) list.erase(list.begin() + static_cast<std::ptrdiff_t>(index));
  };
  erase_from(metrics_);
  for (auto* side : {&all_.baseline, &all_.candidate}) {
    for (round_blocks& r : *side) {
      for (block& b : r) {
        erase_from(b.values);
        erase_from(b.doubts);
      }
    }
  }
}

bool session::is_settled() const {
  bool all_done = true;
  for (std::size_t index = 0; index < metrics_.size(); ++index) {
    const metric m = as_compared(index);
    if (m.exact) {
      if (is_exact_count_worse(index)) return true;
    } else if (!is_look()) {
      all_done = false;
    } else {
      const decision how = timing_decision(m, index);
      if (how == decision::regression) return true;
      all_done = all_done && (how != decision::inconclusive || is_hopeless(m, index) ||
                              is_dispensable(m, index));
    }
  }
  return all_done || (!is_round_open_ && is_last());
}

}  // namespace lockmark::gate
