// The state of each key in a check. Few keys are stored in an array. Of many keys, only those that
// have been used and not erased since take up memory.
#pragma once

#include <cstdint>
#include <unordered_map>
#include <vector>

namespace lockmark::check {

inline constexpr std::size_t max_dense_keys = 2048;

template <class State>
class key_map {
 public:
  explicit key_map(std::size_t keys) : dense_(keys <= max_dense_keys ? keys : 0) {}

  State& operator[](std::uint32_t key) { return dense_.empty() ? sparse_[key] : dense_[key]; }
  // REQUIRES: the key has been used.
  const State& operator[](std::uint32_t key) const {
    return dense_.empty() ? sparse_.at(key) : dense_[key];
  }

  // Null if the key has no state.
  State* find(std::uint32_t key) {
    if (!dense_.empty()) return &dense_[key];
    const auto found = sparse_.find(key);
    return found == sparse_.end() ? nullptr : &found->second;
  }

  void erase(std::uint32_t key) { sparse_.erase(key); }

  // Calls visit(key, state) in no particular order.
  template <class Visit>
  void for_each(Visit visit) {
    for (std::uint32_t key = 0; key < dense_.size(); ++key) visit(key, dense_[key]);
    for (auto& [key, state] : sparse_) visit(key, state);
  }
  template <class Visit>
  void for_each(Visit visit) const {
    for (std::uint32_t key = 0; key < dense_.size(); ++key) visit(key, dense_[key]);
    for (const auto& [key, state] : sparse_) visit(key, state);
  }

 private:
  std::vector<State> dense_;
  std::unordered_map<std::uint32_t, State> sparse_;
};

}  // namespace lockmark::check
