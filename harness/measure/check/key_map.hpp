// One check's part of each key's record; see key_index.hpp. A state never moves in memory.
#pragma once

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
  // REQUIRES: no key has a record yet.
  explicit key_map(const shared_keys& keys)
      : index_(keys.index),
        offset_(
            index_->add_part({.size = sizeof(State),
                              .construct = [](void* at) { new (at) State{}; },
                              .destroy = [](void* at) { static_cast<State*>(at)->~State(); }})) {}
  key_map(key_map&&) = default;

  [[gnu::always_inline]] State& operator[](std::uint32_t key) const {
    return state_in(index_->record_of(key));
  }

  // Null if the key has no record.
  State* find(std::uint32_t key) const {
    std::byte* const record = index_->find(key);
    return record == nullptr ? nullptr : &state_in(record);
  }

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
    index_->for_each([&](std::uint32_t key, std::byte* record) { visit(key, state_in(record)); });
  }

 private:
  static_assert(alignof(State) <= key_index::part_alignment);

  [[gnu::always_inline]] State& state_in(std::byte* record) const {
    void* const part = record + offset_;
    return *static_cast<State*>(part);
  }

  std::shared_ptr<key_index> index_;
  std::size_t offset_;
  State blank_{};
};

}  // namespace lockmark::check
