// Checks a confirmed rate against the whole period of a trace. The steps of a search are usually
// shorter than that period, so its confirmation can miss the bursts that matter most.
#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <numbers>
#include <utility>

#include "studies/capacity/answer/answer.hpp"
#include "studies/capacity/answer/words.hpp"
#include "studies/capacity/measure/single_step.hpp"
#include "studies/capacity/measure/study.hpp"
#include "studies/capacity/model/observed.hpp"

namespace lockmark::capacity {
namespace {

// The next lower rate to try. The wanted rate is never skipped.
double lower_rate(double rate_per_s, double wanted_per_s) {
  const double wanted = three_digits_up(wanted_per_s);
  const double half = three_digits(rate_per_s / 2);
  return rate_per_s > wanted ? std::max(half, wanted) : half;
}

// The search overestimated the limit, which lies below the rate of this replay.
void withdraw_rate(const probed& replay, search_conclusion& c) {
  const double rate = replay.what.rate_per_s;
  // The arrivals are the same in every replay, so a burst of late requests is not bad luck.
  const bool is_far_off = std::ranges::any_of(replay.found.objectives, [](const auto& o) {
    return o.late.share > std::min(3 * o.allowed, (1 + o.allowed) / 2);
  });
  const bool is_clear =
      (replay.verdict == outcome::fails || is_far_off) && !replay.harness_to_blame;
  const double high =
      is_clear ? three_digits(0.99 * rate) : c.limit.value_or(rate_interval{.high = 2 * rate}).high;
  c.limit = {.low = 0, .estimate = three_digits(rate / std::numbers::sqrt2), .high = high};
  c.ending = search_ending::unsteady;
  c.confirmed_per_s.reset();
  c.blames_host = replay.harness_to_blame;
}

}  // namespace

// Adds the replay to the steps of the first search.
observation study::replay_period(const config::job& like, double rate_per_s, double period_s) {
  // A step ignores its start. The trace repeats, so the rest still covers the whole period.
  const auto limit_ns = std::ranges::max(settings_.objectives, {}, &objective::limit_ns).limit_ns;
  const double settling_s = std::min(period_s / 9, 5 * static_cast<double>(limit_ns) / 1e9);
  probed step;
  step.what = {
      .rate_per_s = rate_per_s, .length_s = period_s + settling_s, .phase = search_phase::confirm};
  single_step pacer(step.what, settings_.objectives, like.wait.count());
  const config::job job = search_job(like, rate_per_s, step.what.length_s, found_.search);
  const std::string name = run(job, "whole trace", &pacer).run;
  observation seen = pacer.meter().observed();
  seen.run = name;
  step.found = pacer.meter().result(seen);
  step.verdict = lies_within(step.found) ? outcome::passes : judge(step.found);
  step.quantiles = seen.quantiles;
  step.mean_wait_s = bound_mean_wait_s({seen.against.data(), 1}, doubt_shown);
  step.granted_per_s = seen.granted_per_s;
  step.harness_to_blame = step.found.disturbed && !lies_within(step.found);
  step.noise = pacer.meter().noise();
  step.runs = {name};
  found_.search.probes.push_back(std::move(step));
  return seen;
}

// The confirmed rate, unless one of its blocks covered the period. If there is none, a replay at
// the wanted rate may still decide the answer.
std::optional<double> study::first_replay_per_s(double requests) const {
  const search_findings& search = found_.search;
  if (const std::optional<double> confirmed = search.confirmed_per_s()) {
    const auto covers_period = [&](const probed& step) {
      return step.what.phase == search_phase::confirm && step.what.rate_per_s == confirmed &&
             0.9 * step.what.length_s * step.what.rate_per_s >= requests;
    };
    return std::ranges::any_of(search.probes, covers_period) ? std::nullopt : confirmed;
  }
  const bool is_open = answer_to(found_).value_or(answer{}).is == verdict::unknown;
  if (!is_open || search.ended_as(search_ending::no_rate) || requests < attempts_needed()) {
    return std::nullopt;
  }
  return three_digits_up(found_.wanted_per_s.value_or(0));
}

void study::check_whole_trace(const config::job& like) {
  search_findings& search = found_.search;
  if (!found_.trace || !search.conclusion || found_.slows_down) return;
  const double period_s = found_.trace->to_s - found_.trace->from_s;
  const double requests = period_s * found_.trace->rate_per_s / like.trace_speed;
  const double first_per_s = first_replay_per_s(requests).value_or(0);
  if (first_per_s <= 0) return;
  const auto fits = [&](double rate_per_s) {
    constexpr double with_settling = 1.12;
    return (with_settling * requests / rate_per_s) + run_overhead_s_ + 1 <= left_s();
  };
  const double wanted = found_.wanted_per_s.value_or(0);
  if (!fits(first_per_s)) {
    const double needed_s = total_s_ + (2 * requests / first_per_s);
    found_.notes.push_back(fmt::format(
        "Only parts of the trace were replayed. To replay all of it, use --budget {:.0f}m.",
        std::ceil(needed_s / 60)));
    if (wanted > first_per_s || !search.confirmed_per_s()) return;
    search.conclusion->needed_budget_s = std::max(search.conclusion->needed_budget_s, needed_s);
    search.withdraw_confirmation(search_ending::too_few_attempts);
    return;
  }
  // Nothing counts as confirmed if the study is interrupted during a replay.
  search_conclusion c = *search.conclusion;
  search.conclusion.reset();
  search.confirming.clear();
  // One quiet replay does not outweigh the stalls that the search has met.
  const bool can_confirm = c.ending != search_ending::unsteady;
  double rate = first_per_s;
  while (rate == first_per_s || (can_confirm && fits(rate))) {
    observation seen = replay_period(like, rate, requests / rate);
    const probed& replay = search.probes.back();
    grown_(&replay);
    if (replay.verdict != outcome::passes) {
      withdraw_rate(replay, c);
      rate = lower_rate(rate, wanted);
      continue;
    }
    if (!can_confirm) break;
    if (!c.confirmed_per_s && c.limit) {
      c.limit->low = std::max(c.limit->low, rate);
      c.limit->estimate = std::max(c.limit->estimate, rate);
      c.limit->high = std::max(c.limit->high, rate);
    }
    c.ending = search_ending::confirmed;
    c.confirmed_per_s = rate;
    c.needed_budget_s = 0;
    search.confirming = {std::move(seen)};
    search.mean_wait_s = replay.mean_wait_s;
    break;
  }
  search.conclusion = c;
  if (rate != first_per_s) {
    found_.notes.push_back(
        fmt::format("A replay of the trace with all its bursts missed the objective at {}.",
                    per_second_text(first_per_s)));
  }
}

}  // namespace lockmark::capacity
