// Whether the lock could still be acquired at the end of a run.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/base/messages.hpp"

namespace lockmark::run {

// In order of severity.
enum class progress_state : std::uint8_t {
  ok,
  unconfirmed,  // a key may be blocked, and the probe could not decide
  expected,     // a key is blocked, which is the lock's documented behavior
  stuck,
};

constexpr std::string_view name_of(progress_state s) {
  switch (s) {
    case progress_state::ok: return "ok";
    case progress_state::unconfirmed: return "unconfirmed";
    case progress_state::expected: return "expected";
    case progress_state::stuck: return "stuck";
  }
  return "?";
}

struct key_progress {
  std::uint32_t key = 0;
  progress_state state = progress_state::ok;
  std::int64_t blocked_ns = 0;
  std::int64_t allowed_ns = 0;  // explained by a lease, a session or a sweeper
  message summary{"", {}};
};

struct progress_verdict {
  std::uint64_t suspects = 0;  // keys
  std::uint64_t probed = 0;
  std::vector<key_progress> keys;  // a limited number of findings, the most severe first

  progress_state state() const { return keys.empty() ? progress_state::ok : keys.front().state; }
  bool stuck() const { return state() == progress_state::stuck; }
};

}  // namespace lockmark::run
