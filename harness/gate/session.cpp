#include "harness/gate/session.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/base/lists.hpp"
#include "harness/stats/random.hpp"

namespace lockmark::gate {
namespace {

// A metric is given up if it could not be compared in most pairs, once there are this many.
constexpr std::size_t pairs_before_giving_up = 5;

value_doubt doubt_in(const block& b, std::size_t metric) {
  return metric < b.doubts.size() ? b.doubts[metric] : value_doubt{};
}

double median(std::vector<double> values) {
  if (values.empty()) return 0;
  std::ranges::sort(values);
  const std::size_t half = values.size() / 2;
  return values.size() % 2 == 1 ? values[half] : (values[half - 1] + values[half]) / 2;
}

std::string percent(double share) {
  return fmt::format("{:.1f} %", 100 * share);
}

std::vector<double> values_of(const std::vector<block>& blocks, std::size_t metric) {
  std::vector<double> all;
  for (const block& b : blocks) all.push_back(b.values[metric]);
  return all;
}

// The controls of both sides; of pairs, where both runs have one.
std::pair<std::vector<double>, std::vector<double>> controls_of(
    const std::vector<block>& baselines, const std::vector<block>& candidates, bool in_pairs) {
  std::vector<double> from, to;
  for (std::size_t i = 0; i < baselines.size(); ++i) {
    const bool both = !in_pairs || candidates[i].control;
    if (baselines[i].control && both) from.push_back(*baselines[i].control);
  }
  for (std::size_t i = 0; i < candidates.size(); ++i) {
    const bool both = !in_pairs || baselines[i].control;
    if (candidates[i].control && both) to.push_back(*candidates[i].control);
  }
  return {from, to};
}

rank_shift between(const metric& m, const std::vector<double>& baselines,
                   const std::vector<double>& candidates, bool in_pairs) {
  std::vector<double> from, to;
  for (const double b : baselines) from.push_back(worsening(m, 1, b));
  for (const double c : candidates) to.push_back(worsening(m, 1, c));
  if (!in_pairs) return rank_shift::of_samples(from, to);
  for (std::size_t i = 0; i < to.size(); ++i) to[i] -= from[i];
  return rank_shift::of_pairs(to);
}

}  // namespace

std::string order_of_sides(std::uint64_t seed, std::size_t pairs) {
  constexpr std::uint64_t stream = 0x6f72646572;  // the loads use the seed as well
  stats::random_source random(seed, stream);
  std::string all;
  while (all.size() < pairs) all += random.below(2) == 0 ? 'b' : 'c';
  return all;
}

session::session(std::vector<metric> metrics, std::vector<block> stored)
    : metrics_(std::move(metrics)), baselines_(std::move(stored)), stored_(!baselines_.empty()) {}

// With stored runs, one difference for each combination of two runs.
std::vector<difference> session::differences_of(std::size_t metric) const {
  std::vector<difference> all;
  const auto add = [&](const block& baseline, const block& candidate) {
    const value_doubt from = doubt_in(baseline, metric);
    const value_doubt to = doubt_in(candidate, metric);
    all.push_back({worsening(metrics_[metric], baseline.values[metric], candidate.values[metric]),
                   to.may_be_better || from.may_be_worse, to.may_be_worse || from.may_be_better});
  };
  for (std::size_t i = 0; i < candidates_.size(); ++i) {
    if (!stored_) add(baselines_[i], candidates_[i]);
    for (std::size_t j = 0; stored_ && j < baselines_.size(); ++j)
      add(baselines_[j], candidates_[i]);
  }
  return all;
}

std::unique_ptr<shift_test> session::test_of(std::size_t metric) const {
  std::vector<difference> all = differences_of(metric);
  if (!stored_) return std::make_unique<sequential_test>(std::move(all));
  const difference any{0, std::ranges::any_of(all, &difference::may_be_lower),
                       std::ranges::any_of(all, &difference::may_be_higher)};
  return std::make_unique<rank_test>(between(metrics_[metric], values_of(baselines_, metric),
                                             values_of(candidates_, metric), false),
                                     any, static_cast<int>(most_pairs / first_pairs));
}

bool session::is_look() const {
  return !stored_ || pairs() % first_pairs == 0;
}

decision session::timing_decision(std::size_t metric, const shift_test& test) const {
  if (!is_look()) return decision::inconclusive;
  const auto timings = std::ranges::count(metrics_, false, &gate::metric::exact);
  if (is_worse(metrics_[metric], test, most_false_alarms / static_cast<double>(timings))) {
    return stored_ && baselines_.size() < least_stored ? decision::warning : decision::regression;
  }
  const bool passes =
      pairs() >= first_pairs && is_acceptable(metrics_[metric], test, pairs() >= most_pairs);
  return passes ? decision::pass : decision::inconclusive;
}

bool session::is_hopeless(std::size_t metric) const {
  const std::vector<difference> all = differences_of(metric);
  if (stored_)
    return baselines_.size() == 1 || std::ranges::any_of(all, &difference::may_be_higher);
  const auto unknown =
      static_cast<std::size_t>(std::ranges::count_if(all, &difference::is_unknown));
  return pairs() >= pairs_before_giving_up && 2 * unknown > pairs();
}

bool session::is_settled() const {
  bool all_done = true;
  for (std::size_t m = 0; m < metrics_.size(); ++m) {
    if (metrics_[m].exact) continue;
    if (!is_look()) return false;
    const decision how = timing_decision(m, *test_of(m));
    if (how == decision::regression) return true;
    all_done = all_done && (how != decision::inconclusive || is_hopeless(m));
  }
  return all_done || pairs() >= most_pairs;
}

// The first run in which the metric is only known as a bound, as a clause; empty if there is none.
std::string session::doubt_about(std::size_t metric) const {
  const auto first = [&](const std::vector<block>& blocks, std::string_view whose) -> std::string {
    for (std::size_t i = 0; i < blocks.size(); ++i) {
      const std::string why = doubt_in(blocks[i], metric).why;
      if (!why.empty()) return fmt::format("{} {} {}", whose, i + 1, why);
    }
    return "";
  };
  std::string clause = first(candidates_, "candidate run");
  if (clause.empty()) clause = first(baselines_, stored_ ? "stored run" : "baseline run");
  return clause;
}

// Worse than in the same pair, or than in any stored run.
bool session::is_count_worse(std::size_t metric) const {
  const gate::metric& of = metrics_[metric];
  const auto baselines = values_of(baselines_, metric), candidates = values_of(candidates_, metric);
  const auto worst = [&](double a, double b) { return worsening(of, a, b) > 0 ? b : a; };
  for (std::size_t i = 0; i < candidates.size(); ++i) {
    double against = baselines[stored_ ? 0 : i];
    if (stored_) {
      for (const double b : baselines) against = worst(against, b);
    }
    if (exactly_worse(of, worsening(of, against, candidates[i]))) return true;
  }
  return false;
}

bool session::has_worse_count() const {
  for (std::size_t m = 0; m < metrics_.size(); ++m) {
    if (metrics_[m].exact && is_count_worse(m)) return true;
  }
  return std::ranges::any_of(candidates_, [](const block& c) { return c.violations > 0; });
}

bool session::wants_more() const {
  return !spoiled_ && !failed_ && !settled_;
}

void session::add(pair p) {
  baselines_.push_back(std::move(p.baseline));
  add(std::move(p.candidate));
}

void session::add(block candidate) {
  candidates_.push_back(std::move(candidate));
  settled_ = is_settled() || has_worse_count();
}

void session::spoil(std::string sentence) {
  spoiled_ = std::move(sentence);
}

void session::fail(std::string sentence) {
  failed_ = std::move(sentence);
}

std::string session::runs_text(std::size_t n) const {
  return fmt::format("{} {}{}", n, stored_ ? "run" : "pair", n == 1 ? "" : "s");
}

std::string session::why_undecided(const finding& f, std::size_t metric) const {
  if (std::string doubt = doubt_about(metric); !doubt.empty()) return doubt;
  if (stored_ && baselines_.size() == 1) {
    return "the baseline's variation cannot be estimated from 1 stored run";
  }
  if (pairs() < most_pairs) return fmt::format("undecided after {}", runs_text(pairs()));
  if (f.suspicious) {
    return fmt::format(
        "possibly worse by {}, but results vary too much to confirm it; use longer "
        "runs (--block)",
        percent(f.shown.effect));
  }
  return fmt::format(
      "results vary so much that a regression of more than {} could have been "
      "missed; use longer runs (--block)",
      percent(largest_blind_spot(f.of, true)));
}

finding session::find(std::size_t metric) const {
  const std::unique_ptr<shift_test> test = test_of(metric);
  finding f;
  f.of = metrics_[metric];
  f.baseline = median(values_of(baselines_, metric));
  f.candidate = median(values_of(candidates_, metric));
  f.pairs = pairs();
  f.shown = assess(f.of, *test, pairs() >= most_pairs);
  f.suspicious = f.shown.effect > f.of.tolerated;
  if (!f.of.exact) {
    f.how = timing_decision(metric, *test);
    if (f.how == decision::inconclusive) {
      f.why = why_undecided(f, metric);
    } else if (f.how != decision::pass) {
      const bool at_least = std::ranges::any_of(differences_of(metric), &difference::may_be_higher);
      f.why = fmt::format("worse by {}{}, which exceeds the tolerance of {}",
                          at_least ? "at least " : "", percent(f.shown.effect),
                          percent(f.of.tolerated));
    }
    return f;
  }
  if (is_count_worse(metric)) {
    f.how = decision::regression;
    f.why = fmt::format(
        "the count increased; it is deterministic, so one {} is enough to show a regression",
        stored_ ? "run" : "pair");
  }
  // Equal numbers do not prove a spread of zero, but here spread does not matter.
  f.shown.blind_spot = f.of.tolerated;
  return f;
}

// The control must be the same on both sides; if not, more differs than what is compared.
std::optional<assessment> session::control(bool& disturbed) const {
  disturbed = false;
  const metric faster{"control", true}, slower{"control", false};
  const auto [baselines, candidates] = controls_of(baselines_, candidates_, !stored_);
  if (baselines.empty() || candidates.empty()) return std::nullopt;
  const rank_test as_slower(between(faster, baselines, candidates, !stored_), {}, 1);
  const rank_shift as_faster = between(slower, baselines, candidates, !stored_);
  const assessment a = assess(faster, as_slower, true);
  const double p = 2 * std::min(a.p_value, as_faster.p_value_above_zero());
  disturbed = std::abs(std::log1p(a.effect)) > std::log1p(calm) && p < disturbance_level;
  return a;
}

void session::judge(conclusion& c, bool disturbed) const {
  if (c.violations > 0) {
    c.reasons.push_back(fmt::format("the candidate violated mutual exclusion: {} violation{}",
                                    c.violations, c.violations == 1 ? "" : "s"));
  }
  if (failed_) c.reasons.push_back(*failed_);
  const bool worthless = disturbed || spoiled_;
  if (worthless) c.how = decision::inconclusive;
  if (c.violations > 0 || failed_) c.how = decision::regression;
  for (finding& f : c.metrics) {
    // The machine differed as well: a timing can neither blame nor clear the candidate.
    if (worthless && !f.of.exact) f.how = decision::inconclusive;
    c.how = std::max(c.how, f.how);
  }
  if (spoiled_) c.reasons.push_back(*spoiled_);
  if (disturbed) {
    c.reasons.push_back(fmt::format(
        "machine conditions differed between the two sides: the in-memory control lock was {} {} "
        "in the candidate's runs",
        percent(std::abs(c.control->effect)), c.control->effect > 0 ? "slower" : "faster"));
  }
  for (const decision which : {decision::regression, decision::inconclusive, decision::warning}) {
    if (which == decision::inconclusive && c.how == decision::regression) continue;
    for (const std::string& why : distinct(c.metrics, &finding::why)) {
      std::vector<std::string> names;
      for (const finding& f : c.metrics) {
        if (f.how == which && f.why == why) names.push_back(f.of.name);
      }
      if (names.empty() || why.empty()) continue;
      c.reasons.push_back(fmt::format("{}: {}", joined(names), why));
    }
  }
}

conclusion session::conclude() const {
  conclusion c;
  c.pairs = pairs();
  c.stored = stored_ ? baselines_.size() : 0;
  std::uint64_t of_baseline = 0;
  for (const block& b : candidates_) c.violations += b.violations;
  for (const block& b : baselines_) of_baseline += b.violations;
  if (of_baseline > 0) {
    c.notes.push_back(fmt::format("the baseline itself violated mutual exclusion: {} violation{}",
                                  of_baseline, of_baseline == 1 ? "" : "s"));
  }
  bool disturbed = false;
  if (!candidates_.empty()) {
    c.control = control(disturbed);
    for (std::size_t m = 0; m < metrics_.size(); ++m) c.metrics.push_back(find(m));
  }
  judge(c, disturbed);
  return c;
}

}  // namespace lockmark::gate
