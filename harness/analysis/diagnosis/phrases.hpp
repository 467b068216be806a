// Numbers as they appear in the sentences about a run's bottleneck.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <string>

namespace lockmark::run {

inline std::string whole_percent(double share) {
  return fmt::format("{:.0f}", 100 * share);
}

inline std::string tenths_of_seconds(std::int64_t ns) {
  return fmt::format("{:.1f}", ns > 0 ? static_cast<double>(ns) / 1e9 : 0.0);
}

// "0.3 ms", "45 ms", "1.0 s".
inline std::string rough_time(double ns) {
  if (ns >= 9.995e8) return fmt::format("{:.1f} s", ns / 1e9);
  return fmt::format("{:.{}f} ms", ns / 1e6, ns >= 1e7 ? 0 : ns >= 1e5 ? 1 : 3);
}

}  // namespace lockmark::run
