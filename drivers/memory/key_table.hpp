// The key_locks of one run. A small key space has one for every key. In a large key space, a
// key_lock exists only while a call uses it or a client holds it.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <mutex>
#include <unordered_map>
#include <vector>

#include "drivers/memory/key_lock.hpp"

namespace lockmark::memory {

class key_table {
 public:
  key_table(std::uint64_t keys, std::uint32_t places);

  // Keeps a key's lock in the table for as long as this object exists.
  class pin {
   public:
    pin(key_table& table, std::uint32_t key)
        : table_(&table),
          key_(key),
          lock_(table.dense_.empty() ? &table.enter(key) : &table.dense_[key]) {}
    ~pin() {
      if (table_->dense_.empty()) table_->leave(key_);
    }
    pin(const pin&) = delete;
    pin& operator=(const pin&) = delete;
    pin(pin&&) = delete;
    pin& operator=(pin&&) = delete;

    key_lock* operator->() const { return lock_; }

   private:
    key_table* table_;
    std::uint32_t key_;
    key_lock* lock_;
  };

  std::uint64_t size() const { return size_; }
  void for_each(const std::function<void(key_lock&)>& visit);
  std::uint64_t calls();

 private:
  struct entry {
    key_lock lock;
    std::uint32_t pins = 0;
  };
  struct shard {
    std::mutex mutex;
    std::unordered_map<std::uint32_t, entry> entries;
    // These carry over from removed entries, so that a key's tokens keep increasing.
    std::uint64_t highest_token = 0;
    std::uint64_t calls = 0;
  };

  shard& shard_of(std::uint32_t key) { return shards_.at(key % shards_.size()); }
  key_lock& enter(std::uint32_t key);
  void leave(std::uint32_t key);

  std::uint64_t size_;
  std::uint32_t places_;
  std::vector<key_lock> dense_;
  std::array<shard, 64> shards_;
};

using key_locks = std::shared_ptr<key_table>;

key_locks new_keys(std::size_t count, std::uint32_t places);

// The table that the readers' and the writers' drivers of one run share.
key_locks keys_of(const names& run, std::uint32_t places);

}  // namespace lockmark::memory
