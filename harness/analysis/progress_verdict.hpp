// Whether the lock served its clients during a run, and could still be acquired at the end.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/base/messages/messages.hpp"
#include "harness/measure/check/unserved_interval.hpp"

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
  message summary{};
};

enum class unserved_kind : std::uint8_t { leak, blocked_key, starvation, outage };

struct unserved_finding {
  unserved_kind what = unserved_kind::outage;
  std::optional<std::uint32_t> key;
  std::optional<std::uint32_t> client;
  std::int64_t from_ns = 0;
  std::int64_t until_ns = 0;
  message summary{};
  std::string server{};  // that its clients were connected to; may be empty
};

struct progress_verdict {
  std::uint64_t suspects = 0;  // keys
  std::uint64_t probed = 0;
  std::vector<key_progress> keys;  // a limited number of findings, the most severe first
  std::vector<check::unserved_interval> probes;  // what the final probe saw of each key

  std::vector<unserved_finding> unserved;  // a limited number, with leaks first
  std::int64_t longest_outage_ns = 0;      // in the window, and not excused
  std::int64_t stopped_ns = 0;             // the length of an outage at the end of the window
  std::int64_t expiry_ns = 0;              // how long an abandoned key may stay locked

  bool leaks() const { return !unserved.empty() && unserved[0].what == unserved_kind::leak; }
  progress_state state() const { return keys.empty() ? progress_state::ok : keys.front().state; }
  bool stuck() const { return state() == progress_state::stuck; }
};

}  // namespace lockmark::run
