// Systematic fault exploration: records the requests of each operation, and then repeats the
// operation once for every combination of a request and a fault.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "harness/audit/catalogue.hpp"

namespace lockmark::audit {

// Client A performs the operation. In `wait` and `timeout`, B holds the lock. In `wait`, B releases
// it after a while.
enum class phase : std::uint8_t { acquire, wait, timeout, renew, release };

enum class fault : std::uint8_t {
  lost_request,
  lost_reply,
  late_reply,     // until after the client's timeout
  delayed_reply,  // until after the lease or the session timeout
  reset,
  kill,
  pause,
  cancel,
  race,  // the other client releases or acquires just before the request
};

inline constexpr std::array all_phases{phase::acquire, phase::wait, phase::timeout, phase::renew,
                                       phase::release};

std::string_view name_of(phase p);

inline constexpr const char* pause_limit =
    "two holders after a pause or delay longer than the lease or session timeout (true of any such "
    "lock without fencing tokens)";

// A request that a later repetition of the operation can recognize.
struct request_point {
  phase in = phase::acquire;
  std::string name{};  // see wire_message::name; empty matches any request
  std::uint32_t occurrence = 1;
  bool follows_release = false;  // in `wait`: it comes after B's release, and so does the counting
};

// Performs the operation without a fault, and appends its requests to `points`. A polling loop
// contributes the same points however often it repeats.
task<void> record(stage& s, phase in, std::vector<request_point>& points);

// Performs the operation with the fault, and checks exclusion, truthfulness and progress.
task<void> explore(stage& s, request_point at, fault what);

// Why the phase does not apply to the lock; empty if it does.
std::string reason_to_skip(const subject& s, phase in);

// The cases PHASE.FAULT.N, for the Nth point. If there are no points, one skipped case per fault.
std::vector<audit_case> exploration_cases(const subject& s, phase in,
                                          const std::vector<request_point>& points,
                                          const std::string& why_none = {});

}  // namespace lockmark::audit
