// The rate that the keys of a workload allow, whatever the server.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "studies/capacity/model/key_demand.hpp"

namespace lockmark::capacity {

// A proof that no server can sustain a rate.
struct key_overload {
  // Set if the hottest key could keep up, but at least this share of all requests would wait for
  // their key for longer than the objective allows.
  std::optional<double> late_share;
  std::size_t objective = 0;
};
std::optional<key_overload> find_overload(const key_demand& demand, double rate_per_s);

// The mean time by which a lognormal hold with this mean outlasts `time_s`.
double lognormal_excess_s(double mean_s, double sigma, double time_s);

// What a real lock adds to an ideal one, which serves its waiters in order and takes no time.
struct lock_overhead {
  double per_grant_s = 0;
  bool polls = false;
};

// The functions below are estimates from a queue model (M/G/1) for each key.

// The rate at which waiting for keys alone breaks an objective, or fails too many requests.
// Infinite if it never does.
double key_limit_per_s(const key_demand& demand, const lock_overhead& lock = {});
// The number of parts that the busy keys need at this rate, with the margin of a plan.
std::uint64_t fitting_split(const key_demand& demand, double rate_per_s,
                            const lock_overhead& lock = {});
// The longest mean hold time of the hottest key that fits this rate, with the margin of a plan.
double fitting_hold_s(const key_demand& demand, double rate_per_s);
// The same for waiters that poll. 0 if their pauses are unknown.
double fitting_polled_hold_s(const key_demand& demand, double rate_per_s);
// The number of keys that are busy enough to matter at this rate, which is at least 1.
std::uint64_t busy_keys(const key_demand& demand, double rate_per_s,
                        const lock_overhead& lock = {});

}  // namespace lockmark::capacity
