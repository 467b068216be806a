// How much of a run was checked.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

namespace lockmark::run {

struct coverage {
  // When the checker first dropped keys, and when it dropped the last ones.
  std::optional<std::int64_t> narrowed_ns;
  std::optional<std::int64_t> stopped_ns;

  std::uint64_t dropped_keys = 0;  // not counting those that remained until `stopped_ns`
  // These two include the warm-up.
  std::uint64_t checked_grants = 0;
  std::uint64_t unchecked_grants = 0;
  double key_time_share = 1;           // the mean share of the keys that was checked in the window
  std::int64_t gap_resolution_ns = 0;  // shorter gaps between grants may be missing

  bool is_partial() const { return narrowed_ns.has_value(); }
  double grant_share() const {
    const auto all = static_cast<double>(checked_grants + unchecked_grants);
    return all > 0 ? static_cast<double>(checked_grants) / all : 1;
  }

  // Adds the coverage of another checker. A key counts as dropped if either one has dropped it.
  void merge(const coverage& other) {
    const auto keep_earlier = [](auto& ours, const auto& theirs) {
      if (theirs && (!ours || *theirs < *ours)) ours = theirs;
    };
    keep_earlier(narrowed_ns, other.narrowed_ns);
    keep_earlier(stopped_ns, other.stopped_ns);
    dropped_keys = std::max(dropped_keys, other.dropped_keys);
    checked_grants += other.checked_grants;
    unchecked_grants += other.unchecked_grants;
    gap_resolution_ns = std::max(gap_resolution_ns, other.gap_resolution_ns);
  }
};

}  // namespace lockmark::run
