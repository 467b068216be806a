// The keys of a run. A key is a number, and its name is derived from that number when needed.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string>
#include <vector>

#include "harness/base/key_set.hpp"

namespace lockmark {

// Up to this many keys, drivers may create and remove server state for every key. Above it, their
// cost must depend only on the keys that the load uses.
inline constexpr std::uint64_t small_key_space = 10'000;

class key_space {
 public:
  key_space() = default;
  // Keys with the given names. REQUIRES: at most small_key_space of them.
  key_space(std::initializer_list<std::string> names) : listed_(names), size_(names.size()) {}
  // The keys k0, k1, and so on.
  static key_space numbered(std::uint64_t count);

  // Adds a key with the given name. REQUIRES: not numbered.
  void push_back(std::string name);

  std::uint64_t size() const { return size_; }
  bool is_large() const { return size_ > small_key_space; }

  std::string name(std::uint32_t key) const;
  void append_name(std::string& out, std::uint32_t key) const;
  std::string longest_name() const;
  // The name for servers that store keys in a tree. A large key space is spread over a fixed
  // number of parents, as in "b17/k273", so that each list of children stays short.
  std::string path(std::uint32_t key) const;

  // The keys of a large key space that may have left data on the servers. The harness adds them
  // during the run, and all copies of this object share the set.
  key_set& dirty() const { return *dirty_; }

  // The next batch of keys to clean up: any key of a small key space, or the dirty keys of a large
  // one. `cursor` starts at 0. An empty batch marks the end.
  std::vector<std::uint32_t> next_to_clean(std::uint64_t& cursor, std::size_t limit) const;

 private:
  std::vector<std::string> listed_;
  std::uint64_t size_ = 0;
  std::shared_ptr<key_set> dirty_ = std::make_shared<key_set>();
};

}  // namespace lockmark
