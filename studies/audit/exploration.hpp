// Systematic fault exploration: records the requests of each operation, and then repeats the
// operation once for every combination of a request and a fault.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "studies/audit/catalogue.hpp"
#include "studies/audit/stage/sequence.hpp"

namespace lockmark::audit {

// Client A performs the operation. In `wait` and `timeout`, B holds the lock. In `wait`, B releases
// it after a while. `free_try` and `refused_try` are `acquire` and `timeout` with a wait of zero.
enum class phase : std::uint8_t { acquire, wait, timeout, renew, release, free_try, refused_try };

inline constexpr std::array all_phases{phase::acquire,    phase::wait,    phase::timeout,
                                       phase::renew,      phase::release, phase::free_try,
                                       phase::refused_try};

std::string_view name_of(phase p);

struct recorded_point {
  request_point request{};
  bool follows_release = false;  // in `wait`: it comes after B's release, and so does the counting
};

// Performs the operation without a fault, and appends its requests to `points`. A polling loop
// contributes the same points however often it repeats.
task<void> record(stage& s, phase in, std::vector<recorded_point>& points);

// Why the phase does not apply to the lock; empty if it does.
std::string reason_to_skip(const subject& s, phase in);

// The cases PHASE.FAULT.N, for the Nth point. Without points, one case per fault, which has the
// verdict of `recording`.
std::vector<audit_case> exploration_cases(const subject& s, phase in,
                                          const std::vector<recorded_point>& points,
                                          const attempt& recording, bool errors_only = false);

}  // namespace lockmark::audit
