#include "studies/capacity/search/probe.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>

namespace lockmark::capacity {
namespace {

double third_digit_of(double per_s) {
  return std::max(0.001, std::pow(10, std::floor(std::log10(per_s)) - 2));
}

bool could_not_keep_up(const probe_result& r) {
  return r.overloaded || r.dropped > 0;
}

}  // namespace

double three_digits(double per_s) {
  const double unit = third_digit_of(per_s);
  return std::round(std::max(1.0, std::floor((per_s / unit) + 1e-9)) * unit * 1000) / 1000;
}

double three_digits_up(double per_s) {
  if (std::isinf(per_s)) return per_s;
  const double unit = third_digit_of(per_s);
  return std::round(std::ceil((per_s / unit) - 1e-9) * unit * 1000) / 1000;
}

std::string name_of(outcome o) {
  switch (o) {
    case outcome::passes: return "passes";
    case outcome::fails: return "fails";
    case outcome::unclear: return "unclear";
  }
  return "?";
}

std::string name_of(search_phase phase) {
  switch (phase) {
    case search_phase::ramp: return "ramp";
    case search_phase::refine: return "refine";
    case search_phase::confirm: return "confirm";
  }
  return "?";
}

outcome judge(const probe_result& r) {
  const auto surely_late = [](const auto& o) { return o.late.low > o.allowed; };
  const auto surely_in_time = [](const auto& o) { return o.late.high < o.allowed; };
  if (could_not_keep_up(r) || std::ranges::any_of(r.objectives, surely_late)) return outcome::fails;
  if (r.granted_share < enough_granted) return outcome::unclear;
  return std::ranges::all_of(r.objectives, surely_in_time) ? outcome::passes : outcome::unclear;
}

bool lies_within(const probe_result& r) {
  return !could_not_keep_up(r) && r.granted_share >= enough_granted &&
         std::ranges::all_of(r.objectives, [](const auto& o) { return o.late.share <= o.allowed; });
}

double step_sample::stalled_s() const {
  return std::accumulate(stalls_s.begin(), stalls_s.end(), 0.0);
}

double step_sample::rare_stall_s() const {
  constexpr double shortest_s = 0.1;
  constexpr double most_stalls = 3;
  const double longest_s = stalls_s.empty() ? 0 : std::ranges::max(stalls_s);
  return longest_s >= shortest_s && stalled_s() <= most_stalls * longest_s ? longest_s : 0;
}

bool misses_only_grants(const probe_result& r) {
  const auto is_met = [](const probe_result::against& o) { return o.late.share <= o.allowed; };
  return r.granted_share < enough_granted && !could_not_keep_up(r) && !r.objectives.empty() &&
         std::ranges::all_of(r.objectives, is_met);
}

probe_result with_grant_objective(probe_result r) {
  share_bounds failed = r.objectives.front().late;
  failed.share = 1 - r.granted_share;
  // Wilson's score interval, with 99.5 % on each side as for the other objectives.
  constexpr double z = 2.576;
  const double spread = z * z / std::max(1.0, failed.worth);
  const double center = failed.share + (spread / 2);
  const double margin = std::sqrt(spread * ((failed.share * r.granted_share) + (spread / 4)));
  failed.low = (center - margin) / (1 + spread);
  failed.high = (center + margin) / (1 + spread);
  r.objectives.push_back({.allowed = 1 - enough_granted, .late = failed});
  return r;
}

step_sample sample_of(double rate_per_s, const probe_result& r, std::size_t objective) {
  const probe_result::against& o = r.objectives[objective];
  step_sample s{
      .rate_per_s = rate_per_s, .late = o.late, .stalls_s = o.stalls_s, .disturbed = r.disturbed};
  // The queue also grows during one long stall.
  const bool stalled = s.rare_stall_s() > std::max(0.2, 0.1 * s.length_s());
  s.overloaded = could_not_keep_up(r) && !stalled;
  return s;
}

}  // namespace lockmark::capacity
