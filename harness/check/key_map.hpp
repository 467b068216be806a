// One check's part of each key's record; see key_index.hpp. A state never moves in memory.
#pragma once

#include <array>
#include <memory>
#include <utility>

#include "harness/check/key_index.hpp"

namespace lockmark::check {

// An index that several checks share, or the number of keys for a check that runs alone.
struct shared_keys {
  shared_keys(std::size_t keys) : index(std::make_shared<key_index>(keys)) {}
  explicit shared_keys(key_index first) : index(std::make_shared<key_index>(std::move(first))) {}

  std::shared_ptr<key_index> index;
};

template <class State>
class key_map {
 public:
  explicit key_map(const shared_keys& keys) : index_(keys.index) {}

  State& operator[](std::uint32_t key) const {
    const std::uint32_t record = index_->record_of(key);
    while (record / page_size >= pages_.size()) pages_.push_back(std::make_unique<page>());
    return *state_at(record);
  }

  // Null if the key has no state.
  State* find(std::uint32_t key) const { return state_at(index_->find(key)); }

  // Copying a blank state, unlike moving one, lets the next key reuse the memory of its vectors.
  void erase(std::uint32_t key) {
    static const State blank{};
    if (State* const state = find(key)) *state = blank;
  }

  // Calls visit(key, state) in no particular order. Some states may be blank.
  template <class Visit>
  void for_each(Visit visit) const {
    index_->for_each([&](std::uint32_t key, std::uint32_t record) {
      if (State* const state = state_at(record)) visit(key, *state);
    });
  }

 private:
  static constexpr std::uint32_t page_size = 64;
  using page = std::array<State, page_size>;

  State* state_at(std::uint32_t record) const {
    const std::size_t n = record / page_size;
    return n < pages_.size() ? &(*pages_[n])[record % page_size] : nullptr;
  }

  std::shared_ptr<key_index> index_;
  mutable std::vector<std::unique_ptr<page>> pages_;  // grows on first use, also by a reader
};

}  // namespace lockmark::check
