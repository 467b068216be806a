// Explains a run's wait profile. See "Bottleneck" in docs/design/measurement.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "harness/result/result.hpp"

namespace lockmark::run {

// "k7", or the name that the key has in the run's trace.
std::string key_name(const result& r, std::uint32_t key);

class wait_analysis {
 public:
  explicit wait_analysis(const result& r);

  // The time that clients spent in attempts, from their first request to the end of the release.
  double busy_ns() const { return busy_ns_; }
  // Shares of that time.
  double key_share() const;
  double pool_share() const;
  double call_share() const;

  // The time of one call without other load. Unset if it was not measured.
  std::optional<double> lone_acquire_ns() const { return lone_acquire_ns_; }
  std::optional<double> lone_release_ns() const { return lone_release_ns_; }
  // The mean time of an acquire that had its key to itself.
  double loaded_acquire_ns() const { return loaded_acquire_ns_; }

  // Each returns nothing unless the evidence shows this cause.
  std::optional<bottleneck> hidden_pool() const;
  std::optional<bottleneck> late_wake_up() const;
  std::optional<bottleneck> slow_call() const;
  // REQUIRES: key_share() > 0.
  bottleneck hot_key() const;

 private:
  // The `free` time of attempts that met a holder, less the time that any acquire takes.
  double idle_handoff_ns() const;

  const result& r_;
  const waits::profile& profile_;
  waits::split sums_;
  double scale_ = 0;    // from the profile's attempts to all, if only some keys were checked
  double wait_ns_ = 0;  // held, releasing and free
  double busy_ns_ = 1;
  double loaded_acquire_ns_ = 0;
  std::optional<double> lone_acquire_ns_;
  std::optional<double> lone_release_ns_;
};

}  // namespace lockmark::run
