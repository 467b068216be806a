// One check's part of each key's record; see key_index.hpp. A state never moves in memory.
#pragma once

#include <deque>
#include <memory>
#include <utility>

#include "harness/measure/check/key_index.hpp"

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
  key_map(key_map&&) = default;

  [[gnu::always_inline]] State& operator[](std::uint32_t key) const {
    const std::uint32_t record = index_->record_of(key);
    if (record >= records_) [[unlikely]] {
      grow_to(record);
    }
    return *by_record_[record];
  }

  // Null if the key has no state.
  State* find(std::uint32_t key) const { return state_at(index_->find(key)); }

  // A state with vectors has a clear(), so that the next key can reuse their memory.
  void erase(std::uint32_t key) {
    State& state = (*this)[key];
    if constexpr (requires { state.clear(); }) {
      state.clear();
    } else {
      state = blank_;
    }
  }

  // Calls visit(key, state) in no particular order. Some states may be blank.
  template <class Visit>
  void for_each(Visit visit) const {
    index_->for_each([&](std::uint32_t key, std::uint32_t record) {
      if (State* const state = state_at(record)) visit(key, *state);
    });
  }

 private:
  State* state_at(std::uint32_t record) const {
    return record < records_ ? by_record_[record] : nullptr;
  }
  [[gnu::noinline]] void grow_to(std::uint32_t record) const {
    for (; records_ <= record; ++records_) by_record_.push_back(&states_.emplace_back());
  }

  std::shared_ptr<key_index> index_;
  State blank_{};
  // These grow on first use, also by a reader.
  mutable std::uint32_t records_ = 0;
  mutable std::vector<State*> by_record_;
  mutable std::deque<State> states_;
};

}  // namespace lockmark::check
