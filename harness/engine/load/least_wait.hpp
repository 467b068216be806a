// The shortest wait timeout that lets a client wait.
#pragma once

#include <chrono>

namespace lockmark::run {

// A shorter wait timeout asks for one try without waiting. Its failures are refusals, and its
// grants are not late.
inline constexpr std::chrono::milliseconds least_real_wait{1};

}  // namespace lockmark::run
