// The findings of a session, and the reasons for its verdict.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "harness/base/lists.hpp"
#include "harness/base/stats/median.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/text/text.hpp"
#include "studies/gate/decision/large_effects.hpp"
#include "studies/gate/decision/metric_names.hpp"
#include "studies/gate/decision/session.hpp"

namespace lockmark::gate {
namespace {

std::string percent(double share) {
  return fmt::format("{:.1f} %", 100 * share);
}

// The size of a worsening, as the table's change column shows it.
std::string size_text(const metric& m, double effect) {
  if (effect >= 1) return "a factor of " + report::times_text(1 + effect);
  return percent(std::abs(change_of(m, effect)));
}

// "2", or "2.05" if some acquires needed more.
std::string per_lock_text(double count) {
  return fmt::format("{:g}", std::round(1000 * count) / 1000);
}

const char* worse_word(const metric& m) {
  if (m.higher_is_better) return "lower";
  return m.name.ends_with("_per_acquire") ? "higher" : "slower";
}

// The logarithm of each round's control, if it has one.
std::vector<std::optional<double>> controls_of(const std::vector<round_blocks>& side) {
  return transformed(side, [](const round_blocks& r) {
    return r.front().control.transform([](double speed) { return std::log(speed); });
  });
}

// How much faster the control was on the candidate's side, times `sign`.
std::optional<rank_shift> control_shift(const samples& all, double sign) {
  const auto baselines = controls_of(all.baseline), candidates = controls_of(all.candidate);
  std::vector<double> from, to;
  for (const std::optional<double>& b : baselines) {
    if (b) from.push_back(sign * *b);
  }
  for (std::size_t r = 0; r < candidates.size(); ++r) {
    const std::optional<double> candidate = candidates[r];
    const std::optional<double> partner = all.is_paired ? baselines[r] : std::optional(0.0);
    if (candidate && partner) to.push_back(sign * (*candidate - *partner));
  }
  if (from.empty() || to.empty()) return std::nullopt;
  return all.is_paired ? rank_shift::of_pairs(to) : rank_shift::of_samples(from, to);
}

std::uint64_t violations_in(const std::vector<round_blocks>& side) {
  std::uint64_t sum = 0;
  for (const round_blocks& r : side) {
    for (const block& b : r) sum += b.violations;
  }
  return sum;
}

// The blocks of a side whose percentile falls among failures, if they determine its value.
std::vector<value_doubt> failed_blocks(const metric& m, std::size_t index, double value,
                                       const std::vector<round_blocks>& side) {
  std::vector<value_doubt> found;
  bool is_reached = false;
  for (const round_blocks& r : side) {
    for (const block& b : r) {
      if (!doubt_in(b, index).observed) continue;
      found.push_back(doubt_in(b, index));
      is_reached = is_reached || value >= b.values[index];
    }
  }
  const bool is_median = 2 * found.size() >= values_of(side, index).size();
  if (!(m.is_pooled() ? is_reached : is_median)) found.clear();
  return found;
}

bool has_failed_block(std::size_t index, const std::vector<round_blocks>& side) {
  const auto has_failed = [index](const block& b) {
    return doubt_in(b, index).observed.has_value();
  };
  return std::ranges::any_of(
      side, [&](const round_blocks& r) { return std::ranges::any_of(r, has_failed); });
}

// Failures were ranked by their timeout, which is not a latency. The finding reports an observed
// lower bound instead, and no size of a change that was estimated from such blocks.
void report_observed_times(finding& f, std::size_t index, const samples& all) {
  const auto of_baseline = failed_blocks(f.of, index, f.baseline, all.baseline);
  const auto of_candidate = failed_blocks(f.of, index, f.candidate, all.candidate);
  if (!f.of.is_pooled() &&
      (has_failed_block(index, all.baseline) || has_failed_block(index, all.candidate))) {
    f.is_change_known = false;
  }
  if (of_baseline.empty() && of_candidate.empty()) return;
  const auto least = [](const std::vector<value_doubt>& blocks) {
    return std::max(1.0, std::ranges::min(blocks, {}, &value_doubt::observed).observed.value_or(0));
  };
  f.not_granted.baseline = !of_baseline.empty();
  f.not_granted.candidate = !of_candidate.empty();
  if (f.not_granted.baseline) f.baseline = least(of_baseline);
  if (f.not_granted.candidate) f.candidate = least(of_candidate);
  f.is_change_known = false;
  f.shown = {.p_value = f.shown.p_value};
  if (f.not_granted.baseline != f.not_granted.candidate) {
    f.shown.effect = f.not_granted.candidate ? HUGE_VAL : -1;
  }
  if (f.not_granted.candidate && (f.how == decision::regression || f.how == decision::warning)) {
    f.why = "worse, because a candidate run " + of_candidate.front().why;
  }
}

}  // namespace

std::string session::runs_text(std::size_t n) const {
  return counted(n, all_.is_paired ? "pair" : "run");
}

// The first run in which the metric is only known as a bound, as a clause; empty if there is none.
std::string session::doubt_about(std::size_t index) const {
  const auto first = [index](const std::vector<round_blocks>& side, std::string_view whose) {
    std::size_t number = 0;
    for (const round_blocks& r : side) {
      for (const block& b : r) {
        ++number;
        const std::string why = doubt_in(b, index).why;
        if (!why.empty()) return fmt::format("{} {} {}", whose, number, why);
      }
    }
    return std::string();
  };
  std::string clause = first(all_.candidate, "candidate run");
  if (clause.empty()) clause = first(all_.baseline, all_.is_paired ? "baseline run" : "stored run");
  return clause;
}

std::string session::slow_blocks_text(const metric& m, std::size_t index) const {
  const slow_blocks slow = count_slow_blocks(m, index, all_);
  if (!all_.is_paired) {
    return fmt::format(
        "{} of the candidate's {} and {} of the stored runs were far slower than usual",
        slow.of_candidate, runs_text(pairs_),
        std::lround(slow.of_baseline * static_cast<double>(stored_runs_) /
                    static_cast<double>(pairs_)));
  }
  return fmt::format("the candidate was far slower in {} of {}, and the baseline in {:.0f}",
                     slow.of_candidate, runs_text(pairs_), slow.of_baseline);
}

std::string session::why_undecided(const finding& f, std::size_t index) const {
  if (f.of.is_counted_by_server && !f.of.shares_server) {
    return "the count varies, and other traffic on the server may differ between the two sides";
  }
  if (std::string doubt = doubt_about(index); !doubt.empty()) return doubt;
  if (stored_runs_ == 1) return "the baseline's variation cannot be estimated from 1 stored run";
  if (!is_last()) return fmt::format("undecided after {}", runs_text(pairs_));
  if (f.of.is_pooled()) {
    return fmt::format("possibly an intermittent slowdown, but chance is not ruled out: {}",
                       slow_blocks_text(f.of, index));
  }
  if (f.suspicious) {
    return fmt::format(
        "possibly worse by {}, but results vary too much to confirm it; use longer "
        "runs (--block)",
        size_text(f.of, f.shown.effect));
  }
  return fmt::format(
      "results vary so much that a regression of more than {} could have been "
      "missed; use longer runs (--block)",
      size_text(f.of, largest_blind_spot(f.of, true)));
}

std::string session::why_worse(const finding& f, std::size_t index) const {
  const std::string bound = f.may_be_larger ? "at least " : "";
  std::string why;
  if (f.shown.effect >= 1) {
    why = fmt::format("{}{} times {}", bound, report::times_text(1 + f.shown.effect),
                      worse_word(f.of));
  } else {
    why = "worse by " + bound + size_text(f.of, f.shown.effect);
    // The tolerance applies to the ratio of the worse value to the better one.
    if (f.of.higher_is_better)
      why += fmt::format(" (the baseline is {} higher)", percent(f.shown.effect));
    why += fmt::format(", which exceeds the tolerance of {}", percent(f.of.tolerated));
  }
  if (f.of.is_pooled() && !large_effect_ &&
      !count_slow_blocks(f.of, index, all_).is_balanced(true)) {
    why += "; " + slow_blocks_text(f.of, index);
  }
  return why;
}

finding session::find_count(finding f, std::size_t index) const {
  f.shown.effect = std::expm1(worsening(f.of, f.baseline, f.candidate));
  f.how = decision::pass;
  if (is_exact_count_worse(index)) {
    f.how = decision::regression;
    // One block can decide, and then the medians would not show why.
    const bool is_one_block = f.shown.effect <= f.of.tolerated;
    const double count = is_one_block ? all_.candidate.back().back().values[index] : f.candidate;
    const auto text = [&f](double n) {
      return per_lock_text(f.of.is_counted_by_server ? std::round(n) : n);
    };
    f.why = fmt::format("{} {} per lock{}, up from {}", text(count), label_of(f.of.name),
                        is_one_block ? " in the last block" : "", text(f.baseline));
  }
  f.suspicious = f.shown.effect > f.of.tolerated;
  // Equal numbers do not prove a spread of zero, but here spread does not matter.
  f.shown.blind_spot = f.of.tolerated;
  return f;
}

finding session::find(std::size_t index) const {
  finding f;
  f.of = as_compared(index);
  f.pairs = pairs_;
  const std::unique_ptr<shift_test> test = test_of(f.of, index);
  if (f.of.is_pooled()) {
    f.baseline = pooled_value(f.of, index, all_.baseline);
    f.candidate = pooled_value(f.of, index, all_.candidate);
    f.shown = assess_pooled(f.of, index, all_);
    f.shown.p_value = test->p_value();
    f.missed = rarity_of(f.of, count_slow_blocks(f.of, index, all_), rounds());
  } else {
    f.baseline = stats::median(values_of(all_.baseline, index));
    f.candidate = stats::median(values_of(all_.candidate, index));
    f.shown = assess(f.of, *test, is_final());
  }
  if (f.of.exact) return find_count(std::move(f), index);
  f.suspicious = f.shown.effect > f.of.tolerated;
  f.is_change_known =
      !std::ranges::all_of(pair_differences(f.of, index, all_), &difference::is_unknown);
  f.may_be_larger =
      std::ranges::any_of(pair_differences(f.of, index, all_), &difference::may_be_higher);
  if (!f.of.is_pooled()) f.margin = largest_blind_spot(f.of, is_final());
  f.how = timing_decision(f.of, index);
  if (f.how == decision::inconclusive) {
    f.why = why_undecided(f, index);
  } else if (f.how != decision::pass) {
    f.why = why_worse(f, index);
  }
  report_observed_times(f, index, all_);
  return f;
}

void session::add_finding(std::size_t index, conclusion& c) const {
  finding f = find(index);
  const bool is_varying_count = f.of.is_counted_by_server && !f.of.exact && rounds() > 1;
  if (is_varying_count && f.how == decision::inconclusive && is_dispensable(f.of, index)) {
    c.notes.push_back(fmt::format(
        "{} was not compared, because retries or other traffic on the server made it vary",
        label_of(f.of.name)));
    return;
  }
  if (is_varying_count && f.how != decision::inconclusive) {
    c.add_method_note(fmt::format("{} includes retries and any other traffic on the server",
                                  label_of(f.of.name)));
  }
  if (f.of.is_pooled() && f.how == decision::pass && f.suspicious && f.is_change_known) {
    c.notes.push_back(fmt::format("{} is worse by {}, but chance can explain that: {}",
                                  label_of(f.of.name), size_text(f.of, f.shown.effect),
                                  slow_blocks_text(f.of, index)));
  }
  c.metrics.push_back(std::move(f));
}

// The control must be the same on both sides; if not, more differs than what is compared.
std::optional<assessment> session::control(bool& differs) const {
  differs = false;
  const std::optional<rank_shift> slower = control_shift(all_, -1), faster = control_shift(all_, 1);
  if (!slower || !faster) return std::nullopt;
  const assessment a = assess({"control", true}, rank_test(*slower, {}, 1), true);
  const double p = 2 * std::min(a.p_value, faster->p_value_above_zero());
  differs = std::abs(std::log1p(a.effect)) > std::log1p(calm) && p < disturbance_level;
  return a;
}

void session::judge(conclusion& c, bool disturbed) const {
  if (c.violations > 0) {
    c.reasons.push_back(fmt::format("the candidate violated mutual exclusion: {}",
                                    counted(c.violations, "violation")));
  }
  if (failed_) c.reasons.push_back(*failed_);
  const bool worthless = disturbed || spoiled_;
  c.how = worthless || c.pairs == 0 ? decision::inconclusive : decision::pass;
  if (c.violations > 0 || failed_) c.how = decision::regression;
  for (finding& f : c.metrics) {
    // The machine differed as well: a timing can neither blame nor clear the candidate.
    if (worthless && !f.of.exact) f.how = decision::inconclusive;
    c.how = std::max(c.how, f.how);
  }
  if (spoiled_) c.reasons.push_back(*spoiled_);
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

void session::explain_early_stop(conclusion& c) const {
  if (large_effect_) {
    const metric& m = metrics_[*large_effect_];
    const auto has_no_factor = [&m](const finding& f) {
      return f.of.name == m.name && f.not_granted.candidate;
    };
    const std::string factor = report::times_text(gap_between_sides(m, *large_effect_, all_));
    c.add_method_note(fmt::format(
        "the gate stopped early, because {} was {} worse in every block "
        "of the candidate than in any of the baseline",
        label_of(m.name),
        std::ranges::any_of(c.metrics, has_no_factor) ? "far" : "at least " + factor + " times"));
  }
  for (finding& f : c.metrics) {
    if (f.how != decision::inconclusive) continue;
    f.is_cut_short = true;
    f.why = fmt::format("not decided, because the gate stopped early, after {}", runs_text(pairs_));
  }
}

conclusion session::conclude() const {
  conclusion c;
  c.pairs = pairs_;
  c.rounds = rounds();
  c.stored = stored_runs_;
  c.violations = violations_in(all_.candidate);
  if (const std::uint64_t of_baseline = violations_in(all_.baseline); of_baseline > 0) {
    c.notes.push_back(fmt::format("the baseline itself violated mutual exclusion: {}",
                                  counted(of_baseline, "violation")));
  }
  if (stored_runs_ >= least_stored && stored_processes_ < least_stored) {
    c.notes.push_back(fmt::format(
        "the stored runs come from only {} process{}, which may have been unusually fast or slow, "
        "so a timing that is worse by less than {} only produces a warning",
        stored_processes_, stored_processes_ == 1 ? "" : "es",
        percent(largest_lasting_difference)));
  }
  bool differs = false;
  if (pairs_ > 0) {
    c.control = control(differs);
    for (std::size_t index = 0; index < metrics_.size(); ++index) add_finding(index, c);
  }
  if (differs && c.control) {
    const std::string change =
        fmt::format("the in-memory control lock was {} {} in the candidate's runs",
                    percent(std::abs(change_of({"control", true}, c.control->effect))),
                    c.control->effect > 0 ? "slower" : "faster");
    if (trusts_control_) {
      c.reasons.push_back("machine conditions differed between the two sides: " + change);
    } else {
      c.notes.push_back(change + "; each executable runs its own control, so that excuses nothing");
    }
  }
  judge(c, differs && trusts_control_);
  if (c.how == decision::regression && pairs_ > 0 && !is_last()) explain_early_stop(c);
  return c;
}

}  // namespace lockmark::gate
