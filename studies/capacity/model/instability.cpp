#include "studies/capacity/model/instability.hpp"

#include <algorithm>
#include <cmath>
#include <vector>

#include "harness/stats/median.hpp"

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

// Latency can also rise with the load, so this compares the steps at the rate of one of them.
bool rises_at_rate_of(const probed& one, std::vector<const probed*> steps) {
  std::erase_if(steps, [&](const probed* s) { return s->what.rate_per_s != one.what.rate_per_s; });
  return steps.size() >= 3 && rising_share(steps) >= 0.8 &&
         steps.back()->service_s >= 1.08 * steps.front()->service_s;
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
  std::vector<const probed*> timed;
  for (const probed& step : steps) {
    if (step.service_s > 0 && lies_within(step.found)) timed.push_back(&step);
  }
  if (timed.size() < fewest_steps) return std::nullopt;
  const std::size_t third = timed.size() / 3;
  const probed& first = *std::ranges::min(std::span(timed).first(third), {}, &probed::service_s);
  const probed& last = *std::ranges::min(std::span(timed).last(third), {}, &probed::service_s);
  const double factor = last.service_s / first.service_s;
  const bool is_notable = last.service_s - first.service_s >= least_added_s;
  if (!is_notable && factor < 2) return std::nullopt;
  const bool is_not_the_load =
      last.what.rate_per_s <= 1.1 * first.what.rate_per_s || rises_at_rate_of(last, timed);
  return service_growth{
      .first_s = first.service_s,
      .last_s = last.service_s,
      .is_steady = is_notable && is_not_the_load && factor >= 1.5 && rising_share(timed) >= 0.85};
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
