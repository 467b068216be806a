// Explains a run's wait profile. See "Bottleneck" in docs/design/measurement.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "harness/analysis/result.hpp"

namespace lockmark::run {

// "k7", or the name that the key has in the run's trace.
std::string key_name(const result& r, std::uint32_t key);

// Whether one gap between grants was long, and far longer than all others.
bool has_one_stall(const result& r);

// The share of the time for which the most awaited key is needed, if each attempt has it for
// `turn_ns`.
double busiest_key_share(const result& r, double turn_ns);

// Where the clients' time in attempts went, apart from their own holds.
struct waited_times {
  double behind_holders = 0;
  double behind_releases = 0;
  double in_handoffs = 0;  // of keys for which they were waiting
  double in_pool = 0;
  double in_calls = 0;

  double total() const {
    return behind_holders + behind_releases + in_handoffs + in_pool + in_calls;
  }
};

class wait_analysis {
 public:
  explicit wait_analysis(const result& r);

  // The time that clients spent in attempts, from their first request to the end of the release.
  double busy_ns() const { return busy_ns_; }
  waited_times times() const;
  // The times of the attempts that took at least this long.
  waits::split slower_than(double ns) const;
  // Scales a time of the checked keys up to all keys.
  double of_all_keys(double ns) const { return scale_ * ns; }
  // Shares of the busy time.
  double key_share() const;
  double pool_share() const;
  double call_share() const;
  // Of the attempts, those that met a holder.
  double contended_share() const;
  // A part of the wait profile, which is the only division of the time that a sentence quotes.
  double profile_share_behind_holders() const;
  // Empty unless most of the time behind holders was for one key.
  std::string hottest_key() const;

  // The time of one call without other load. Unset if it was not measured.
  std::optional<double> lone_acquire_ns() const { return lone_acquire_ns_; }
  std::optional<double> lone_release_ns() const { return lone_release_ns_; }
  // The mean time of an acquire that had its key to itself.
  double loaded_acquire_ns() const { return loaded_acquire_ns_; }

  // Each returns nothing unless the evidence shows this cause.
  std::optional<cause> hidden_pool() const;
  std::optional<cause> late_wake_up() const;
  std::optional<cause> slow_call() const;
  std::optional<cause> stalled_calls() const;
  // REQUIRES: key_share() > 0.
  cause hot_key() const;
  std::optional<cause> key_and_pool() const;
  // REQUIRES: clients waited for a pooled connection.
  cause small_pool() const;

 private:
  double blocked_ns() const;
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
