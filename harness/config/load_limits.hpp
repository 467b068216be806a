// The largest load that a job may ask for.
#pragma once

#include <cstdint>

namespace lockmark::config {

inline constexpr std::uint64_t max_clients = 500'000;  // of all instances together
inline constexpr std::uint64_t max_keys = 50'000'000;

}  // namespace lockmark::config
