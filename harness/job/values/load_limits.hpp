// The largest load that a job may ask for.
#pragma once

#include <cstdint>

namespace lockmark::config {

inline constexpr std::uint64_t max_clients = 500'000;  // of all instances together
inline constexpr std::uint64_t max_keys =
    2'000'000'000;  // fits the signed 32-bit integers of adapters
inline constexpr std::uint64_t max_keys_with_rows = 50'000'000;
inline constexpr std::uint64_t max_keys_per_attempt = 32;
inline constexpr std::uint64_t max_operations = 16;

}  // namespace lockmark::config
