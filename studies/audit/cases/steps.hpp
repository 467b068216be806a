// Shorthand for writing sequences.
#pragma once

#include <initializer_list>

#include "studies/audit/stage/injector.hpp"
#include "studies/audit/stage/sequence.hpp"

namespace lockmark::audit::cases {

inline constexpr std::uint8_t A = 0;
inline constexpr std::uint8_t B = 1;
inline constexpr std::uint8_t C = 2;
inline constexpr std::uint8_t D = 3;

constexpr step take(std::uint8_t who, std::uint8_t key = 0) {
  return {action::take, who, key};
}
constexpr step probe(std::uint8_t who, std::uint8_t key = 0) {
  return {action::probe, who, key};
}
constexpr step try_once(std::uint8_t who, std::uint8_t key = 0) {
  return {action::try_once, who, key};
}
constexpr step guard(std::uint8_t who, duration span = {}) {
  return {action::guard, who, 0, span};
}
constexpr step wait(std::uint8_t who, duration timeout = {}) {
  return {action::wait, who, 0, timeout};
}
constexpr step visit(std::uint8_t who, duration stay = {}) {
  return {action::visit, who, 0, stay};
}
constexpr step finish(std::uint8_t who) {
  return {action::finish, who};
}
constexpr step nest(std::uint8_t who) {
  return {action::nest, who};
}
constexpr step renew(std::uint8_t who) {
  return {action::renew, who};
}
constexpr step keep(std::uint8_t who) {
  return {action::keep, who};
}
constexpr step release(std::uint8_t who) {
  return {action::release, who};
}
constexpr step sleep(duration span = {}) {
  return {action::sleep, A, 0, span};
}

// After this pause, a request in the background no longer excuses the refusal of a free lock.
constexpr step settle() {
  return sleep(std::chrono::milliseconds{500});
}

// A uses the lock under audit, and the others exclude it. Each has a process of its own.
inline std::vector<cast_member> apart(std::uint8_t count) {
  std::vector<cast_member> cast{{side::own, 0}};
  for (std::uint8_t n = 1; n < count; ++n) cast.push_back({side::rival, n});
  return cast;
}

// A and B share a process, and C excludes them from another.
inline std::vector<cast_member> neighbors() {
  return {{side::own, 0}, {side::own, 0}, {side::rival, 1}};
}

// A sequence with a short lease and session timeout.
inline sequence expiring(std::vector<cast_member> cast, std::vector<step> steps) {
  return {.timing = pace::expiring, .cast = std::move(cast), .steps = std::move(steps)};
}

// Adds `count` clients in as few new processes as possible, and returns the number of the first.
inline std::uint8_t add_clients(sequence& to, side uses, std::uint32_t count) {
  const auto first = static_cast<std::uint8_t>(to.cast.size());
  for (std::uint32_t n = 0; n < count; ++n) {
    to.cast.push_back({uses, static_cast<std::uint8_t>(first + n / clients_per_session)});
  }
  return first;
}

inline void append(sequence& to, std::initializer_list<step> steps) {
  to.steps.insert(to.steps.end(), steps);
}

// Appends the steps with the fault in force during them.
inline void append_under(sequence& to, fault what, std::initializer_list<step> steps) {
  what.from = to.steps.size();
  append(to, steps);
  what.until = to.steps.size();
  to.faults.push_back(std::move(what));
}

// What follows a fault of A. B may hold the lock, and C is idle. The other hold must survive A's
// release, the lock must become free, and A must then work as before.
void append_aftermath(const subject& s, sequence& to);

}  // namespace lockmark::audit::cases
