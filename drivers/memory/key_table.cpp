#include "drivers/memory/key_table.hpp"

#include <algorithm>
#include <map>

namespace lockmark::memory {

key_table::key_table(std::uint64_t keys, std::uint32_t places)
    : size_(keys), places_(places), dense_(keys > small_key_space ? 0 : keys) {
  for (key_lock& key : dense_) key.start(places, 0);
}

key_lock& key_table::enter(std::uint32_t key) {
  shard& s = shard_of(key);
  const std::scoped_lock guard(s.mutex);
  const auto [at, is_new] = s.entries.try_emplace(key);
  if (is_new) at->second.lock.start(places_, s.highest_token);
  ++at->second.pins;
  return at->second.lock;
}

void key_table::leave(std::uint32_t key) {
  shard& s = shard_of(key);
  const std::scoped_lock guard(s.mutex);
  entry& e = s.entries.at(key);
  if (--e.pins > 0) return;
  const auto last_token = e.lock.last_token_if_free();
  if (!last_token) return;
  s.highest_token = std::max(s.highest_token, *last_token);
  s.calls += e.lock.calls();
  s.entries.erase(key);
}

void key_table::for_each(const std::function<void(key_lock&)>& visit) {
  for (key_lock& key : dense_) visit(key);
  for (shard& s : shards_) {
    const std::scoped_lock guard(s.mutex);
    for (auto& [key, e] : s.entries) visit(e.lock);
  }
}

std::uint64_t key_table::calls() {
  std::uint64_t total = 0;
  for (key_lock& key : dense_) total += key.calls();
  for (shard& s : shards_) {
    const std::scoped_lock guard(s.mutex);
    total += s.calls;
    for (auto& [key, e] : s.entries) total += e.lock.calls();
  }
  return total;
}

key_locks new_keys(std::size_t count, std::uint32_t places) {
  return std::make_shared<key_table>(count, places);
}

key_locks keys_of(const names& run, std::uint32_t places) {
  static std::mutex mutex;
  static std::map<std::pair<std::string, std::uint32_t>, std::weak_ptr<key_table>> known;
  const std::scoped_lock guard(mutex);
  std::erase_if(known, [](const auto& entry) { return entry.second.expired(); });
  auto& kept = known[{run.run, places}];
  if (auto keys = kept.lock(); keys && keys->size() == run.keys.size()) return keys;
  key_locks fresh = new_keys(run.keys.size(), places);
  kept = fresh;
  return fresh;
}

}  // namespace lockmark::memory
