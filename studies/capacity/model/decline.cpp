#include "studies/capacity/model/decline.hpp"

#include <algorithm>
#include <cmath>
#include <vector>

#include "studies/capacity/search/confirmation.hpp"

namespace lockmark::capacity {
namespace {

using step_span = std::span<const probed>;

constexpr double least_added_s = 0.0003;

step_span opening(step_span steps) {
  return steps.first(confirmation::fewest_blocks);
}

step_span closing(step_span steps) {
  return steps.last(closing_steps);
}

// `fatal_s` is the value at which an objective would be missed.
decline extrapolate(step_span steps, double first_s, double last_s, double fatal_s) {
  const double within_s = closing(steps).front().started_s - opening(steps).back().started_s;
  return {.rate_per_s = steps.front().what.rate_per_s,
          .first_s = first_s,
          .last_s = last_s,
          .within_s = within_s,
          .left_s = within_s * std::max(0.0, fatal_s - last_s) / (last_s - first_s)};
}

using call_time = double probed::*;  // 0 in a step that could not measure it

// Whatever their rates.
bool are_all_slower(step_span steps, call_time time, double than_s) {
  return std::ranges::none_of(
      steps, [&](const probed& step) { return step.*time > 0 && step.*time <= than_s; });
}

// A longer service time adds to every latency. If requests are served one at a time, it also lowers
// the limit in proportion. A slow phase of the machine can cause a small rise, so that counts only
// if it has lasted for half of the search.
std::optional<decline> call_decline(step_span steps, call_time time, double spare_s,
                                    double spare_factor) {
  constexpr double clear_rise = 1.08;
  constexpr double least_lasting_s = 0.0001;
  const auto is_timed = [time](const probed& step) { return step.*time > 0; };
  if (!std::ranges::all_of(opening(steps), is_timed)) return std::nullopt;
  if (!std::ranges::all_of(closing(steps), is_timed)) return std::nullopt;
  const double first_s = std::ranges::max(opening(steps), {}, time).*time;
  const double last_s = std::ranges::min(closing(steps), {}, time).*time;
  const bool has_lasted = are_all_slower(steps.last(steps.size() / 2), time, first_s);
  const double added_s = has_lasted ? least_lasting_s : least_added_s;
  const double slower_s = std::max(clear_rise * first_s, first_s + added_s);
  if (!are_all_slower(steps.last(2 * closing_steps), time, slower_s)) return std::nullopt;
  decline found =
      extrapolate(steps, first_s, last_s, std::min(last_s + spare_s, last_s * spare_factor));
  found.is_of_releases = time == &probed::release_s;
  return found;
}

// Percentiles of a few hundred attempts vary much more than the service time. A rise counts if it
// doubled the percentile, or if it used up a quarter of the distance to the objective. If about the
// allowed share of attempts is slow, the percentile jumps by chance, so it must also exceed the far
// tail of the first steps.
std::optional<decline> tail_decline(step_span steps, std::size_t objective, double limit_s) {
  const auto tail_of = [objective](const probed& step) { return step.tail_s.at(objective); };
  const double first_s = tail_of(std::ranges::max(opening(steps), {}, tail_of));
  const double last_s = tail_of(std::ranges::min(closing(steps), {}, tail_of));
  const double clear_s =
      std::clamp(first_s + ((limit_s - first_s) / 4), 1.15 * first_s, 2 * first_s);
  const auto far_tail_of = [objective](const probed& step) {
    return step.far_tail_s.at(objective);
  };
  const double known_s = far_tail_of(std::ranges::max(opening(steps), {}, far_tail_of));
  const auto has_risen = [&](const probed& step) {
    const double without_lag_s = tail_of(step) - (2 * step.noise.longest_lag_s);
    const bool has_missed = !lies_within(step.found) && without_lag_s > limit_s;
    return without_lag_s > (1.05 * known_s) + least_added_s &&
           (has_missed || tail_of(step) >= clear_s);
  };
  if (!std::ranges::all_of(closing(steps), has_risen)) return std::nullopt;
  decline found = extrapolate(steps, first_s, last_s, limit_s);
  found.objective = objective;
  return found;
}

}  // namespace

const probed* find_missed_closing_step(step_span steps) {
  const auto missed = std::ranges::find_if(steps, [](const probed& step) {
    return step.what.is_closing &&
           (step.verdict == outcome::fails || step.found.granted_share < enough_granted);
  });
  return missed == steps.end() ? nullptr : &*missed;
}

std::optional<decline> find_decline(step_span steps, std::span<const objective> objectives,
                                    std::optional<double> limit_per_s) {
  const auto is_closing = [](const probed& step) { return step.what.is_closing; };
  if (steps.size() < confirmation::fewest_blocks + closing_steps) return std::nullopt;
  if (!std::ranges::all_of(closing(steps), is_closing)) return std::nullopt;

  std::optional<decline> soonest;
  const auto consider = [&soonest](const std::optional<decline>& found) {
    if (found && found->left_s < (soonest ? soonest->left_s : decline_horizon_s)) soonest = found;
  };
  double spare_s = HUGE_VAL;
  for (std::size_t i = 0; i < objectives.size(); ++i) {
    const double limit_s = objectives[i].limit_s();
    const auto tail_of = [i](const probed& step) { return step.tail_s.at(i); };
    spare_s = std::min(spare_s, limit_s - tail_of(std::ranges::min(closing(steps), {}, tail_of)));
    std::optional<decline> of_tail = tail_decline(steps, i, limit_s);
    const probed fastest = std::ranges::min(closing(steps), {}, tail_of);
    if (of_tail) of_tail->ends_in_failures = fastest.found.granted_share < objectives[i].quantile;
    consider(of_tail);
  }
  const double spare_factor = limit_per_s.value_or(HUGE_VAL) / steps.front().what.rate_per_s;
  consider(call_decline(steps, &probed::service_s, spare_s, spare_factor));
  consider(call_decline(steps, &probed::release_s, HUGE_VAL, spare_factor));
  return soonest;
}

}  // namespace lockmark::capacity
