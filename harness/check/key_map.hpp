// The state of each key in a check. Few keys are stored in an array. Of many keys, only those that
// have been used and not erased since take up memory.
#pragma once

#include <cstdint>
#include <unordered_map>
#include <utility>
#include <vector>

namespace lockmark::check {

inline constexpr std::size_t max_dense_keys = 2048;

template <class State>
class key_map {
 public:
  explicit key_map(std::size_t keys) : dense_(keys <= max_dense_keys ? keys : 0) {}

  State& operator[](std::uint32_t key) { return dense_.empty() ? find_or_add(key) : dense_[key]; }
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

  void erase(std::uint32_t key) {
    auto node = sparse_.extract(key);
    if (node.empty()) return;
    node.mapped() = State{};
    spare_.push_back(std::move(node));
  }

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
  using sparse_map = std::unordered_map<std::uint32_t, State>;

  State& find_or_add(std::uint32_t key) {
    if (const auto found = sparse_.find(key); found != sparse_.end()) return found->second;
    if (spare_.empty()) return sparse_[key];
    spare_.back().key() = key;
    State& added = sparse_.insert(std::move(spare_.back())).position->second;
    spare_.pop_back();
    return added;
  }

  std::vector<State> dense_;
  sparse_map sparse_;
  std::vector<typename sparse_map::node_type> spare_;  // erased entries, to save allocations
};

}  // namespace lockmark::check
