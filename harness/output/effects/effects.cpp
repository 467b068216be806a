#include "harness/output/effects/effects.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <span>

#include "harness/base/lists.hpp"
#include "harness/base/stats/distributions.hpp"
#include "harness/base/stats/random.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::what_if {
namespace {

// The smallest gains that are worth a change. p99 varies the most between runs, and a difference
// below a millisecond can come from the host alone.
constexpr double notable_tps_share = 0.05;
constexpr double notable_success = 0.005;
constexpr double notable_p99_share = 0.15;
constexpr double notable_p99_ns = 1e6;
// A change has no effect if its interval ends within this many notable gains.
constexpr double most_hidden_gains = 2;

using samples = std::span<const sample>;

template <class Value>
stored::effect difference(samples before, samples after, Value value) {
  const auto n = static_cast<double>(after.size());
  double mean_before = 0, mean_after = 0, squares = 0;
  for (std::size_t i = 0; i < after.size(); ++i) {
    mean_before += value(before[i]) / n;
    mean_after += value(after[i]) / n;
  }
  for (std::size_t i = 0; i < after.size(); ++i)
    squares += std::pow(value(after[i]) - value(before[i]) - (mean_after - mean_before), 2);
  // Student's t for a 95 % interval, to three decimals as in printed tables.
  const double t = std::round(stats::student_quantile(0.025, n - 1) * 1000) / 1000;
  const double margin = t * std::sqrt(squares / (n - 1) / n);
  return {mean_before, mean_after, mean_after - margin, mean_after + margin};
}

stored::effect clamped(stored::effect e, double most) {
  for (stored::number* value : {&e.before, &e.after, &e.low, &e.high})
    *value = std::clamp(value->value_or(0), 0.0, most);
  return e;
}

// A percentile among refusals has no time.
stored::effect p99_effect(samples before, samples after) {
  const auto has_none = [](const sample& s) { return s.p99.refused || s.p99.value_ns <= 0; };
  if (std::ranges::any_of(before, has_none) || std::ranges::any_of(after, has_none)) return {};
  stored::effect e = difference(
      before, after, [](const sample& s) { return std::log(static_cast<double>(s.p99.value_ns)); });
  for (stored::number* value : {&e.before, &e.after, &e.low, &e.high})
    *value = std::round(std::exp(std::min(value->value_or(0), std::log(1e18))));
  const auto is_bound = [](const sample& s) { return s.p99.censored; };
  e.before_is_bound = std::ranges::any_of(before, is_bound);
  e.after_is_bound = std::ranges::any_of(after, is_bound);
  return e;
}

// The interval of a gain, in notable gains.
struct gain {
  double least = 0;
  double most = 0;

  bool is_certain() const { return least >= 1; }
  bool is_loss() const { return most <= -1; }
};

struct gains {
  explicit gains(const stored::tried_change& c)
      : tps(rise(c.tps, std::max(1e-9, notable_tps_share * c.tps.before.value_or(0)))),
        success(rise(c.success_rate, notable_success)) {
    const stored::effect& e = c.p99_ns;
    // A wait that ended at the timeout would have been longer.
    if (!e.before || (e.before_is_bound && e.after_is_bound)) return;
    const gain slower = rise(e, std::max(notable_p99_ns, notable_p99_share * *e.before));
    p99 = {e.after_is_bound ? -HUGE_VAL : -slower.most,
           e.before_is_bound ? HUGE_VAL : -slower.least};
  }

  static gain rise(const stored::effect& e, double notable) {
    const double before = e.before.value_or(0);
    return {(e.low.value_or(0) - before) / notable, (e.high.value_or(0) - before) / notable};
  }

  gain tps;
  gain success;
  gain p99;
};

// Throughput outranks success, and success outranks latency.
std::string outcome_of(const gains& g) {
  for (const gain& each : {g.tps, g.success, g.p99}) {
    if (each.is_certain()) return "helps";
    if (each.is_loss()) return "hurts";
  }
  const bool is_small = std::max({g.tps.most, g.success.most, g.p99.most}) < most_hidden_gains;
  return is_small ? "no_effect" : "unclear";
}

stored::tried_change compare(samples unchanged, const trial& t) {
  stored::tried_change c;
  c.id = t.change.id;
  c.name = t.change.name;
  c.settings = t.change.settings;
  c.rounds = std::min(unchanged.size(), t.samples.size());
  if (!t.failure.empty() || c.rounds < fewest_rounds) {
    c.outcome = "failed";
    c.why = t.failure.empty() ? "too few runs were made" : t.failure;
    return c;
  }
  const samples before = unchanged.first(c.rounds), after = samples(t.samples).first(c.rounds);
  c.tps = clamped(difference(before, after, [](const sample& s) { return s.tps; }), HUGE_VAL);
  c.success_rate =
      clamped(difference(before, after, [](const sample& s) { return s.success_rate; }), 1);
  c.p99_ns = p99_effect(before, after);
  c.outcome = outcome_of(gains(c));
  return c;
}

bool helps_more(const stored::tried_change& a, const stored::tried_change& b) {
  if (gains(a).success.is_loss() != gains(b).success.is_loss()) return gains(b).success.is_loss();
  const double tps = a.tps.after.value_or(0) - b.tps.after.value_or(0);
  if (std::abs(tps) > notable_tps_share * b.tps.after.value_or(0)) return tps > 0;
  const double success = a.success_rate.after.value_or(0) - b.success_rate.after.value_or(0);
  if (std::abs(success) > notable_success) return success > 0;
  return a.p99_ns.after.value_or(HUGE_VAL) < b.p99_ns.after.value_or(HUGE_VAL);
}

std::string conclusion_of(const std::vector<stored::tried_change>& changes,
                          const stored::tried_change* best) {
  std::string text;
  for (const auto& [outcome, heading] : {std::pair{"no_effect", "No gain"},
                                         {"hurts", "Worse"},
                                         {"unclear", "Too noisy to tell in this time"},
                                         {"failed", "Not measured"},
                                         {"helps", "Also helps"}}) {
    std::vector<std::string> names;
    for (const stored::tried_change& c : changes) {
      if (c.outcome != outcome || &c == best) continue;
      const bool has_price = c.outcome == "helps" && gains(c).success.is_loss();
      names.push_back(c.name + (has_price ? " (at a lower success rate)" : ""));
    }
    if (!names.empty()) text += fmt::format("{}: {}. ", heading, joined(names));
  }
  if (best != nullptr) {
    return fmt::format("{}Best: {}, which {}.", text, best->name, effect_text(*best));
  }
  const auto is_open = [](const stored::tried_change& c) {
    return c.outcome == "unclear" || c.outcome == "failed";
  };
  return text + (std::ranges::any_of(changes, is_open) ? "No change was shown to help."
                                                       : "None of these changes helps.");
}

}  // namespace

std::string effect_text(const stored::tried_change& c) {
  const gains g(c);
  std::vector<std::string> better, worse;
  const auto add = [&](const gain& its, const char* metric, const stored::effect& e, auto text) {
    if (!its.is_certain() && !its.is_loss()) return;
    (its.is_certain() ? better : worse)
        .push_back(fmt::format("{} {} from {}{} to {}{}", e.after > e.before ? "raises" : "lowers",
                               metric, e.before_is_bound ? "over " : "", text(e.before.value_or(0)),
                               e.after_is_bound ? "over " : "", text(e.after.value_or(0))));
  };
  add(g.tps, "TPS", c.tps, [](double per_s) { return report::rate_text(per_s); });
  add(g.success, "the success rate", c.success_rate, report::share_text);
  add(g.p99, "p99", c.p99_ns, report::ns_text);
  return joined(better, {}, " and ") + (worse.empty() ? "" : ", but " + joined(worse, {}, " and "));
}

std::vector<trial*> order_of_round(trial& unchanged, std::vector<trial>& trials, std::uint64_t seed,
                                   std::size_t round) {
  std::vector<trial*> all{&unchanged};
  for (trial& t : trials) all.push_back(&t);
  stats::random_source random(seed, round);
  for (std::size_t left = all.size(); left > 0; --left)
    std::swap(all[left - 1], all[random.below(left)]);
  std::ranges::reverse(all);
  return all;
}

stored::what_if_section conclude(const std::vector<sample>& unchanged,
                                 const std::vector<trial>& trials) {
  stored::what_if_section found;
  for (const trial& t : trials) found.changes.push_back(compare(unchanged, t));
  const stored::tried_change* best = nullptr;
  for (const stored::tried_change& c : found.changes) {
    if (c.outcome == "helps" && (best == nullptr || helps_more(c, *best))) best = &c;
  }
  if (best != nullptr) found.best = best->id;
  found.text = conclusion_of(found.changes, best);
  return found;
}

}  // namespace lockmark::what_if
