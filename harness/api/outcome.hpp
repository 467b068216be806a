// How a call to a lock can end: done, certainly not done, or in doubt.
//
// The third outcome is what makes a lock's history checkable: an attempt in doubt may hold the lock
// on the server although its client was never told. Model: Jepsen's ok, fail and info.
#pragma once

#include <cassert>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <variant>

namespace lockmark {

// It certainly did not happen.
enum class refusal : std::uint8_t {
  busy,         // another client holds it; polling locks only
  deadline,     // waited for the holder until the deadline; certainly not taken
  not_owner,    // release or renew by a client that does not hold it (any more)
  conflict,     // optimistic locks: another client committed first
  unavailable,  // no server was reachable, or none answered; certainly not taken
  deadlock,     // the server aborted the request to break a deadlock
};

// Unknown whether it happened.
enum class doubt : std::uint8_t {
  deadline,         // sent, and not answered in time
  connection_lost,  // sent, and the connection broke before the answer
};

constexpr std::string_view name_of(refusal r) {
  switch (r) {
    case refusal::busy: return "busy";
    case refusal::deadline: return "deadline";
    case refusal::not_owner: return "not owner";
    case refusal::conflict: return "conflict";
    case refusal::unavailable: return "unavailable";
    case refusal::deadlock: return "deadlock";
  }
  return "?";
}

constexpr std::string_view name_of(doubt d) {
  return d == doubt::deadline ? "doubt: deadline" : "doubt: connection lost";
}

template <class T>
class [[nodiscard]] outcome {
 public:
  outcome(const T& value) : value_(value) {}
  outcome(T&& value) : value_(std::move(value)) {}
  outcome(refusal r) : failure_(r) {}
  outcome(doubt d) : failure_(d) {}

  bool done() const { return value_.has_value(); }
  bool refused() const { return failure_.index() == 1; }
  bool refused(refusal r) const { return refused() && why_refused() == r; }
  bool in_doubt() const { return failure_.index() == 2; }

  // REQUIRES: done().
  const T& value() const {
    assert(done());
    return *value_;
  }
  // REQUIRES: refused().
  refusal why_refused() const { return *get<1>(); }
  // REQUIRES: in_doubt().
  doubt why_in_doubt() const { return *get<2>(); }

  // The same ending for another type. REQUIRES: not done().
  template <class U>
  outcome<U> without_value() const {
    if (refused()) return why_refused();
    return why_in_doubt();
  }

 private:
  template <std::size_t I>
  const auto* get() const {
    assert(failure_.index() == I);
    return std::get_if<I>(&failure_);
  }

  // One variant of all three would take longer to move and to destroy.
  std::optional<T> value_;
  std::variant<std::monostate, refusal, doubt> failure_;
};

// The value of an outcome that carries none.
struct nothing {};

}  // namespace lockmark
