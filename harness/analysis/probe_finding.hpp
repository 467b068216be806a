// What the lock probe found before the load.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "harness/base/time/clock.hpp"

namespace lockmark::run {

enum class probe_state : std::uint8_t { inconclusive, off, passed, granted_twice, never_freed };

// The name in run.json.
constexpr std::string_view name_of(probe_state s) {
  switch (s) {
    case probe_state::inconclusive: return "inconclusive";
    case probe_state::off: return "off";
    case probe_state::passed: return "passed";
    case probe_state::granted_twice: return "granted_twice";
    case probe_state::never_freed: return "never_freed";
  }
  return "?";
}

// A call that takes this long without any other load is slow.
inline constexpr duration slow_call = std::chrono::milliseconds{5};

struct probe_finding {
  probe_state state = probe_state::inconclusive;
  std::string text{};  // a clause about what was observed
  // The fastest calls on a free key, without other load.
  std::optional<duration> lone_acquire{};
  std::optional<duration> lone_release{};

  bool has_failed() const {
    return state == probe_state::granted_twice || state == probe_state::never_freed;
  }
};

}  // namespace lockmark::run
