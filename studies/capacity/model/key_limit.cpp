#include "studies/capacity/model/key_limit.hpp"

#include <algorithm>
#include <cmath>
#include <numbers>
#include <span>

#include "studies/capacity/model/queue_model.hpp"
#include "studies/capacity/search/probe.hpp"
#include "studies/capacity/search/search_conclusion.hpp"

namespace lockmark::capacity {
namespace {

constexpr double highest_key_limit_per_s = 1e12;

// The share of the requests that wait for these keys for longer than `limit_s`. Infinite if a key
// cannot keep up.
double late_share(const key_demand& demand, std::span<const key_group> groups, double rate_per_s,
                  const lock_overhead& lock, double limit_s) {
  // A polling client also waits for its next try, for which half of the limit is set aside.
  if (lock.polls) limit_s /= 2;
  const double patience_s = std::max(limit_s - lock.per_grant_s, limit_s / 10);
  double late = 0;
  for (const key_group& group : groups) {
    const double hold_s = group.hold_s / demand.holders;
    const double extra_s = lock.per_grant_s / demand.holders;
    const service_time service{.mean_s = hold_s + extra_s,
                               .second_moment_s2 = (demand.hold_second_moment * hold_s * hold_s) +
                                                   (extra_s * ((2 * hold_s) + extra_s))};
    const std::optional<waiting> queue = predict(service, rate_per_s * group.share);
    if (!queue) return HUGE_VAL;
    // The model underestimates short waits behind a hold of constant length.
    const double behind_one_hold = rate_per_s * group.share * (service.mean_s - patience_s);
    double waits = std::max(behind_one_hold, queue->share_beyond(patience_s));
    // It also underestimates long waits behind the rare long holds of a heavy tail.
    if (demand.hold_sigma > 0 && hold_s > 0) {
      const double blocked =
          rate_per_s * group.share * lognormal_excess_s(hold_s, demand.hold_sigma, patience_s);
      waits = std::max(waits, blocked / (1 - queue->utilisation + blocked));
    }
    late += group.keys * group.share * waits;
  }
  return late;
}

// The share of the requests that find every place of their key taken, if nobody waits. Erlang's
// loss formula gives it for any distribution of hold times.
double refused_share(const key_demand& demand, std::span<const key_group> groups, double rate_per_s,
                     const lock_overhead& lock) {
  double refused = 0;
  for (const key_group& group : groups) {
    const double load = rate_per_s * group.share * (group.hold_s + lock.per_grant_s);
    double loss = 1;
    for (int places = 1; places <= demand.holders && loss > 0; ++places) {
      loss = load * loss / (places + (load * loss));
    }
    refused += group.keys * group.share * loss;
  }
  return refused;
}

// The share of the requests that fail or wait too long, as a multiple of the allowed share.
double lateness(const key_demand& demand, std::span<const key_group> groups, double rate_per_s,
                const lock_overhead& lock) {
  rate_per_s *= demand.burst_factor;
  const auto not_granted_within = [&](double limit_s) {
    return demand.patience_s == 0 ? refused_share(demand, groups, rate_per_s, lock)
                                  : late_share(demand, groups, rate_per_s, lock, limit_s);
  };
  double worst = std::isinf(demand.patience_s)
                     ? 0
                     : not_granted_within(demand.patience_s) / (1 - enough_granted);
  for (const objective& goal : demand.objectives) {
    const double limit_s = goal.limit_s();
    worst = std::max(worst, not_granted_within(limit_s) / goal.allowed());
  }
  return worst;
}

// The largest value up to `high` that fits, or 0. Every smaller value must fit as well.
template <class Fits>
double largest_that_fits(double high, Fits fits) {
  double low = high * 1e-18;
  if (!fits(low)) return 0;
  while (high / low > 1.0001) {
    const double middle = std::sqrt(low * high);
    (fits(middle) ? low : high) = middle;
  }
  return low;
}

}  // namespace

double lognormal_excess_s(double mean_s, double sigma, double time_s) {
  const auto below = [](double z) { return std::erfc(-z / std::numbers::sqrt2) / 2; };
  const double z = (std::log(mean_s / time_s) / sigma) + (sigma / 2);
  return std::max(0.0, (mean_s * below(z)) - (time_s * below(z - sigma)));
}

// With independent arrivals, the probability that a request finds its key held for at least another
// time t equals the share of the time for which that is so: the key's rate times the mean of
// max(0, hold - t). This holds for any order of service.
std::optional<key_overload> find_overload(const key_demand& demand, double rate_per_s) {
  constexpr double sampling_error = 1.1;
  if (demand.utilization(rate_per_s) >= 1) return key_overload{};
  for (std::size_t i = 0; i < demand.hopeless_per_s.size(); ++i) {
    if (rate_per_s <= demand.hopeless_per_s[i]) continue;
    return key_overload{.late_share = hopeless_share(demand.objectives[i]), .objective = i};
  }
  for (std::size_t i = 0; i < demand.held_beyond_s.size(); ++i) {
    double late = 0;
    for (const key_group& group : demand.groups) {
      late += group.keys * group.share * rate_per_s * group.share * demand.held_beyond_s[i];
    }
    if (late > sampling_error * demand.objectives[i].allowed()) {
      return key_overload{.late_share = late, .objective = i};
    }
  }
  return std::nullopt;
}

double key_limit_per_s(const key_demand& demand, const lock_overhead& lock) {
  const auto fits = [&](double per_s) { return lateness(demand, demand.groups, per_s, lock) <= 1; };
  return fits(highest_key_limit_per_s) ? HUGE_VAL
                                       : largest_that_fits(highest_key_limit_per_s, fits);
}

std::uint64_t fitting_split(const key_demand& demand, double rate_per_s,
                            const lock_overhead& lock) {
  const double parts = rate_per_s / (operating_share * key_limit_per_s(demand, lock));
  return static_cast<std::uint64_t>(std::clamp(std::ceil(parts), 1.0, 1e15));
}

double fitting_hold_s(const key_demand& demand, double rate_per_s) {
  if (demand.groups.empty()) return HUGE_VAL;
  const auto fits = [&](double factor) {
    std::vector<key_group> scaled = demand.groups;
    for (key_group& group : scaled) group.hold_s *= factor;
    return lateness(demand, scaled, rate_per_s / operating_share, {}) <= 1;
  };
  return largest_that_fits(1, fits) * demand.groups.front().hold_s;
}

// A waiter that polls is late if every try within the limit finds the key held. Tries count as
// independent only if a pause and a whole hold lie between them.
double fitting_polled_hold_s(const key_demand& demand, double rate_per_s) {
  if (demand.groups.empty() || std::isinf(demand.retry_s)) return 0;
  const double per_s = rate_per_s * demand.burst_factor * demand.hottest_share() / operating_share;
  const auto fits = [&](double hold_s) {
    const auto late_share = [&](double limit_s) {
      const double spacing_s = demand.retry_s + (demand.hold_second_moment * hold_s);
      return std::pow(per_s * hold_s / demand.holders,
                      std::max(1.0, std::floor(limit_s / spacing_s)));
    };
    return late_share(demand.patience_s) <= 1 - enough_granted &&
           std::ranges::all_of(demand.objectives, [&](const objective& goal) {
             return late_share(goal.limit_s()) <= goal.allowed();
           });
  };
  // Without a queue, a key cannot be as busy as with one.
  constexpr double most_held = 0.5;
  const double longest_s =
      std::min(fitting_hold_s(demand, rate_per_s), most_held * demand.holders / per_s);
  return longest_s > 0 ? largest_that_fits(longest_s, fits) : 0;
}

// The other keys together may cause a tenth of the allowed lateness.
std::uint64_t busy_keys(const key_demand& demand, double rate_per_s, const lock_overhead& lock) {
  constexpr double negligible = 0.1;
  double keys = 0;
  for (std::span<const key_group> rest = demand.groups; !rest.empty(); rest = rest.subspan(1)) {
    if (keys > 0 && lateness(demand, rest, rate_per_s / operating_share, lock) <= negligible) break;
    keys += rest.front().keys;
  }
  return static_cast<std::uint64_t>(std::max(1.0, keys));
}

}  // namespace lockmark::capacity
