// Gives each key in use a record number, which all checks share.
//
// With few keys, the number is the key. Otherwise it comes from a hash table with linear probing.
// The checks look at the same event one after the other, so the index remembers its last answer and
// an event costs one lookup. A sweep frees the numbers of idle keys and rebuilds the table in
// place. Memory therefore depends on the keys in use, and a steady load allocates nothing.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

namespace lockmark::check {

inline constexpr std::size_t max_dense_keys = 2048;

class key_index {
 public:
  static constexpr std::uint32_t absent = UINT32_MAX;

  // `sweep_every`: the number of new keys after which a sweep is due.
  explicit key_index(std::size_t keys, std::size_t most_dense = max_dense_keys,
                     std::size_t sweep_every = max_dense_keys);

  // Adds the key if necessary.
  [[gnu::always_inline]] std::uint32_t record_of(std::uint32_t key) {
    if (key == last_key_) return last_record_;
    return dense_keys_ > 0 ? key : look_up(key);
  }
  std::uint32_t find(std::uint32_t key) const {
    if (dense_keys_ > 0) return key;
    return key == last_key_ ? last_record_ : table_[place_of(key)];
  }

  // Calls visit(key, record) in no particular order.
  template <class Visit>
  void for_each(Visit visit) const {
    for (std::uint32_t key = 0; key < dense_keys_; ++key) visit(key, key);
    for (std::uint32_t record = 0; record < entries_.size(); ++record) {
      if (entries_[record].is_used) visit(entries_[record].key, record);
    }
  }

  bool sweep_is_due() const { return added_ > sweep_every_; }
  // Offers each key that was not looked up since the previous sweep to `discard`, which returns
  // whether it has reset the key's record.
  void sweep(const std::function<bool(std::uint32_t key)>& discard);

 private:
  struct entry {
    std::uint32_t key = 0;
    bool is_used = false;
    bool is_recent = false;
  };

  std::uint32_t look_up(std::uint32_t key);
  std::uint32_t add(std::uint32_t key);
  [[gnu::always_inline]] std::size_t place_of(std::uint32_t key) const {
    const std::size_t mask = table_.size() - 1;
    std::size_t place = (key * std::uint64_t{0x9e3779b97f4a7c15} >> 32U) & mask;
    while (table_[place] != absent && entries_[table_[place]].key != key)
      place = (place + 1) & mask;
    return place;
  }
  void rebuild(std::size_t places);

  std::size_t dense_keys_;
  std::size_t sweep_every_;
  std::size_t added_ = 0;
  std::uint64_t last_key_ = UINT64_MAX;
  std::uint32_t last_record_ = 0;
  std::vector<entry> entries_;        // by record
  std::vector<std::uint32_t> table_;  // records; at most half full, and its size is a power of two
  std::vector<std::uint32_t> unused_;
};

}  // namespace lockmark::check
