// The keys that are checked when the checker cannot keep up with all of them.
//
// Every key has a rank: the hottest keys come first, and the others follow in the order of a hash.
// A sample consists of the keys whose rank is below a limit. The limit only ever falls, so a key
// in the sample has been in it since the run began, and its history is complete.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <limits>
#include <span>
#include <vector>

namespace lockmark::check {

inline constexpr std::uint64_t no_key_limit = std::numeric_limits<std::uint64_t>::max();

// The number of events that may wait for one checker, at 32 bytes each.
inline constexpr std::size_t default_backlog_events = 4'000'000;

class key_sample {
 public:
  // Starts with all `keys`, which are at most 2^32. The hottest ones are the numbers below `hot`,
  // or else those in `listed`.
  explicit key_sample(std::uint64_t keys = 1, std::uint64_t hot = 0,
                      std::span<const std::uint32_t> listed = {});

  bool keeps(std::uint32_t key) const { return is_whole() || rank(key) < limit_; }
  std::uint64_t rank(std::uint32_t key) const;

  // Returns whether this removed any keys.
  bool narrow(std::uint64_t limit);

  bool is_whole() const { return limit_ == no_key_limit; }
  std::uint64_t limit() const { return limit_; }
  std::uint64_t all_keys() const { return keys_; }
  std::uint64_t size() const;
  // The number of keys that a key of the sample stands for in an estimate.
  double weight(std::uint32_t key) const;

 private:
  std::uint64_t hashed(std::uint64_t number) const { return number * factor_ % (keys_ - hot_); }

  std::uint64_t keys_;
  std::uint64_t hot_;
  std::vector<std::uint32_t> listed_;
  std::uint64_t factor_ = 1;  // makes hashed() a permutation
  std::uint64_t limit_ = no_key_limit;
};

// The limit for a source of events whose buffer is this full, from 0 to 1. It keeps all keys up to
// half of the buffer, fewer and fewer down to one key, and none for the last twentieth.
std::uint64_t limit_for_buffer(double fill, std::uint64_t keys);

// The checker's requests to the sources of its events. It may be in shared memory.
struct sample_request {
  std::atomic<std::uint64_t> limit{no_key_limit};
  // The hottest keys of a trace. They are set before the load starts.
  std::array<std::uint32_t, 10> listed{};
  std::uint32_t listed_count = 0;

  // For one thread only.
  void lower(std::uint64_t to) {
    if (to < limit.load(std::memory_order_relaxed)) limit.store(to, std::memory_order_relaxed);
  }
  void list(std::span<const std::uint32_t> keys) {
    listed_count = static_cast<std::uint32_t>(std::min(keys.size(), listed.size()));
    std::copy_n(keys.begin(), listed_count, listed.begin());
  }
  std::span<const std::uint32_t> listed_keys() const { return {listed.data(), listed_count}; }
};

}  // namespace lockmark::check
