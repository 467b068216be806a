// A compact set of key numbers: two bytes per key when sparse, one bit when dense, and nothing
// for a full block. All methods are thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <vector>

namespace lockmark {

class key_set {
 public:
  void add(std::uint32_t key);

  // Up to `limit` members that are at least `from`, in ascending order.
  std::vector<std::uint32_t> batch(std::uint64_t from, std::size_t limit) const;

 private:
  // The keys that share their upper 16 bits. A full block has neither a list nor a bitmap.
  struct block {
    std::uint32_t size = 0;
    std::vector<std::uint16_t> list;  // sorted
    std::vector<bool> bitmap;         // replaces the list once that would be larger

    void add(std::uint16_t low);
    void append(std::uint32_t base, std::uint32_t from, std::size_t limit,
                std::vector<std::uint32_t>& out) const;
  };

  mutable std::mutex mutex_;
  std::map<std::uint32_t, block> blocks_;
};

}  // namespace lockmark
