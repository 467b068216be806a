// Gives each key in use one record, which has a part for each check.
//
// The records are found in a hash table with linear probing. The checks look at the same event one
// after the other, so the index remembers its last answer and an event costs one lookup. A sweep
// frees the records of idle keys for other keys. Memory therefore depends on the keys in use, and a
// steady load allocates nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

namespace lockmark::check {

inline constexpr std::size_t max_dense_keys = 2048;

class key_index {
 public:
  static constexpr std::size_t part_alignment = 8;
  struct part {
    std::size_t size = 0;
    void (*construct)(void*) = nullptr;
    void (*destroy)(void*) = nullptr;
    std::size_t offset = 0;
  };

  // With at most `most_dense` keys, no sweep is ever due. Otherwise one is due after `sweep_every`
  // new keys.
  explicit key_index(std::size_t keys, std::size_t most_dense = max_dense_keys,
                     std::size_t sweep_every = max_dense_keys);
  key_index(key_index&&) = default;
  ~key_index();

  // Returns the offset of the part in every record. REQUIRES: no key has a record yet.
  std::size_t add_part(part p);

  // Adds the key if necessary. A record never moves in memory.
  [[gnu::always_inline]] std::byte* record_of(std::uint32_t key) {
    if (key == last_key_) [[likely]] {
      return last_record_;
    }
    return look_up(key);
  }
  // Null if the key has no record.
  std::byte* find(std::uint32_t key) const {
    return key == last_key_ ? last_record_ : table_[place_of(key)].record;
  }

  // Calls visit(key, record). A few keys are visited in order, and many in no particular order.
  template <class Visit>
  void for_each(Visit visit) const {
    for (const entry& e : table_) {
      if (e.record != nullptr) visit(e.key, e.record);
    }
  }

  std::size_t records() const { return records_.size(); }
  bool sweep_is_due() const { return added_ > sweep_every_; }
  // Offers each key that was not looked up since the previous sweep to `discard`, which returns
  // whether it has reset the key's record. It must not look up any other key.
  void sweep(const std::function<bool(std::uint32_t key)>& discard);

 private:
  struct entry {
    std::byte* record = nullptr;  // null: the place is free
    std::uint32_t key = 0;
    bool is_recent = false;
  };

  [[gnu::noinline]] std::byte* look_up(std::uint32_t key);
  [[gnu::noinline]] void add_record();
  [[gnu::always_inline]] std::size_t place_of(std::uint32_t key) const {
    const std::size_t mask = table_.size() - 1;
    std::size_t place = (key * hash_factor_ >> 32U) & mask;
    while (table_[place].record != nullptr && table_[place].key != key) place = (place + 1) & mask;
    return place;
  }

  std::uint64_t last_key_ = UINT64_MAX;
  std::byte* last_record_ = nullptr;
  std::size_t added_ = 0;
  std::size_t sweep_every_;
  std::uint64_t hash_factor_;
  std::vector<entry> table_;  // at most half full, and its size is a power of two
  std::vector<entry> old_table_;
  std::vector<part> parts_;
  std::size_t record_size_ = 0;
  std::vector<std::vector<std::byte>> records_;
  std::vector<std::byte*> unused_;
};

}  // namespace lockmark::check
