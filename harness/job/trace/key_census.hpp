// Assigns a number to each key of a trace and finds the most requested keys, in bounded memory.
//
// The first small_key_space distinct keys are numbered in order and counted exactly. Later keys are
// hashed into the remaining numbers, and only frequent ones are counted (Misra-Gries).
#pragma once

#include <cstdint>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "harness/job/trace/summary.hpp"

namespace lockmark::trace {

class key_census {
 public:
  static std::size_t hash_of(std::string_view key) { return std::hash<std::string_view>{}(key); }

  // Counts a request and returns the number of its key.
  std::uint32_t add(std::size_t hash, std::string_view name);

  // Known for the first keys and for frequent ones.
  std::string_view name_of(std::size_t hash) const;

  // Sets `keys`, `estimated_keys` and `hottest`.
  void describe(summary& trace) const;

 private:
  // Both are indexed by the hash of the key.
  std::unordered_map<std::size_t, hot_key> first_;
  std::unordered_map<std::size_t, hot_key> frequent_;
  std::vector<std::uint8_t> sketch_;  // a HyperLogLog of the keys that are not among the first
};

// Maps a key's number into a key space of `size` keys.
std::uint32_t fold_key(std::uint32_t key, std::uint64_t size);

}  // namespace lockmark::trace
