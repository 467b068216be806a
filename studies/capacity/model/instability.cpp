#include "studies/capacity/model/instability.hpp"

#include <algorithm>
#include <cmath>
#include <set>
#include <vector>

#include "harness/base/stats/median.hpp"

namespace lockmark::capacity {
namespace {

// The share of all pairs of steps in which the later one has the longer service time.
double rising_share(const std::vector<const probed*>& values) {
  double rising = 0;
  double pairs = 0;
  for (std::size_t later = 1; later < values.size(); ++later) {
    for (std::size_t earlier = 0; earlier < later; ++earlier) {
      rising += values[later]->service_s > values[earlier]->service_s ? 1 : 0;
      pairs += 1;
    }
  }
  return rising / pairs;
}

// The factor by which the service time rose among the steps at one rate. 1 if it did not rise
// steadily, or if there were too few steps to tell.
double rise_at(double rate_per_s, std::span<const probed> all) {
  std::vector<const probed*> steps;
  for (const probed& step : all) {
    if (step.what.rate_per_s == rate_per_s && step.service_s > 0) steps.push_back(&step);
  }
  if (steps.size() < 3 || rising_share(steps) < 0.8) return 1.0;
  return steps.back()->service_s / steps.front()->service_s;
}

// Latency can also rise with the load, so this compares only steps at equal rates. A small rise may
// be chance, unless it occurs at the rate of the `last` step or at two rates.
bool rises_at_equal_rates(std::span<const probed> steps, const probed& last) {
  constexpr double small_rise = 1.08;
  constexpr double large_rise = 1.5;
  std::set<double> rising;
  for (const probed& step : steps) {
    const double rise = rise_at(step.what.rate_per_s, steps);
    if (rise >= large_rise) return true;
    if (rise >= small_rise) rising.insert(step.what.rate_per_s);
  }
  return rising.size() >= 2 || rising.contains(last.what.rate_per_s);
}

// A step that missed an objective may have had a queue all along.
std::vector<const probed*> steps_without_queue(std::span<const probed> steps) {
  std::vector<const probed*> timed;
  for (const probed& step : steps) {
    if (step.service_s > 0 && lies_within(step.found)) timed.push_back(&step);
  }
  return timed;
}

double rate_of(const probed* step) {
  return step->what.rate_per_s;
}

struct stall_at_rate : stall {
  double rate_per_s = 0;
};

// One slow request looks like a stall, unless others arrived meanwhile and waited too.
std::vector<stall_at_rate> stalls_of_lock(std::span<const probed> steps, double shortest_s) {
  constexpr double fewest_arrivals = 4;
  std::vector<stall_at_rate> all;
  for (const probed& step : steps) {
    const double rate = step.what.rate_per_s;
    if (sample_of(rate, step.found, 0).overloaded) continue;
    const double least_s =
        std::max({shortest_s, fewest_arrivals / rate, 2 * step.noise.longest_lag_s});
    for (const stall& s : step.stalls) {
      if (s.length_s >= least_s) all.push_back({s, rate});
    }
  }
  return all;
}

// A stall can fall into the pause between two steps, so a gap may be a multiple of the period.
std::optional<double> period_of(const std::vector<stall_at_rate>& stalls) {
  constexpr std::size_t fewest_stalls = 3;
  constexpr double tolerance = 0.08;  // of a period
  if (stalls.size() < fewest_stalls) return std::nullopt;
  std::vector<double> gaps;
  for (std::size_t i = 1; i < stalls.size(); ++i)
    gaps.push_back(stalls[i].end_s - stalls[i - 1].end_s);
  const double shortest_s = std::ranges::min(gaps);
  double periods = 0;
  for (const double gap_s : gaps) {
    const double multiple = std::round(gap_s / shortest_s);
    if (std::abs((gap_s / shortest_s) - multiple) > tolerance) return std::nullopt;
    periods += multiple;
  }
  if (periods > 2 * static_cast<double>(gaps.size())) return std::nullopt;
  return (stalls.back().end_s - stalls.front().end_s) / periods;
}

}  // namespace

std::optional<service_growth> find_service_growth(std::span<const probed> steps) {
  constexpr std::size_t fewest_steps = 6;
  constexpr double least_added_s = 0.0003;
  const std::vector<const probed*> timed = steps_without_queue(steps);
  if (timed.size() < fewest_steps) return std::nullopt;
  const std::size_t third = timed.size() / 3;
  const probed& first = *std::ranges::min(std::span(timed).first(third), {}, &probed::service_s);
  const probed& last = *std::ranges::min(std::span(timed).last(third), {}, &probed::service_s);
  const double factor = last.service_s / first.service_s;
  const bool is_notable = last.service_s - first.service_s >= least_added_s;
  if (!is_notable && factor < 2) return std::nullopt;
  const bool is_not_the_load =
      last.what.rate_per_s <= 1.1 * first.what.rate_per_s || rises_at_equal_rates(steps, last);
  return service_growth{
      .first_s = first.service_s,
      .last_s = last.service_s,
      .is_steady = is_notable && is_not_the_load && factor >= 1.5 && rising_share(timed) >= 0.85};
}

// The last two steps show the final speed. A warm-up is a series of at least two much slower steps
// at the start, with no such step after it.
std::optional<warm_up> find_warm_up(std::span<const probed> steps) {
  constexpr double least_added_s = 0.001;
  const std::vector<const probed*> timed = steps_without_queue(steps);
  if (timed.size() < 4) return std::nullopt;
  const double warm_s = std::max(timed.back()->service_s, timed[timed.size() - 2]->service_s);
  const auto is_cold = [warm_s](const probed* step) {
    return step->service_s >= (2 * warm_s) + least_added_s;
  };
  const std::span cold(timed.begin(), std::ranges::find_if_not(timed, is_cold));
  const std::span warm = std::span(timed).subspan(cold.size());
  if (cold.size() < 2 || std::ranges::any_of(warm, is_cold)) return std::nullopt;
  // A server that batches requests can be faster at a higher rate.
  const double highest_cold_per_s = rate_of(std::ranges::max(cold, {}, rate_of));
  if (rate_of(std::ranges::min(warm, {}, rate_of)) > 2 * highest_cold_per_s) return std::nullopt;
  warm_up found{.cold_s = cold.front()->service_s, .warm_s = warm_s};
  const double lowest_per_s = rate_of(std::ranges::min(cold, {}, rate_of));
  for (const probed& step : std::span(steps.data(), warm.front())) {
    found.length_s += step.what.length_s;
    found.length_by_grants_s += step.what.length_s * step.granted_per_s / lowest_per_s;
  }
  return found;
}

std::optional<stall_pattern> find_stalls(std::span<const probed> steps, double shortest_s) {
  constexpr double same_kind = 0.4;  // of the longest
  std::vector<stall_at_rate> all = stalls_of_lock(steps, shortest_s);
  if (all.empty()) return std::nullopt;
  const double longest_s = std::ranges::max(all, {}, &stall::length_s).length_s;
  std::erase_if(all, [&](const stall& s) { return s.length_s < same_kind * longest_s; });
  std::vector<double> lengths(all.size());
  std::ranges::transform(all, lengths.begin(), &stall::length_s);
  return stall_pattern{
      .count = all.size(),
      .length_s = stats::median(lengths),
      .period_s = period_of(all),
      .lowest_per_s = std::ranges::min(all, {}, &stall_at_rate::rate_per_s).rate_per_s};
}

}  // namespace lockmark::capacity
