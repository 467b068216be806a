#include "harness/measure/check/key_index.hpp"

#include "harness/base/invariant.hpp"

namespace lockmark::check {

key_index::key_index(std::size_t keys, std::size_t most_dense, std::size_t sweep_every)
    : dense_keys_(keys <= most_dense ? keys : 0), sweep_every_(sweep_every), table_(16, absent) {}

std::uint32_t key_index::look_up(std::uint32_t key) {
  last_key_ = key;
  last_record_ = table_[place_of(key)];
  if (last_record_ == absent) return add(key);
  entries_[last_record_].is_recent = true;
  return last_record_;
}

std::uint32_t key_index::add(std::uint32_t key) {
  if (unused_.empty()) {
    unused_.push_back(static_cast<std::uint32_t>(entries_.size()));
    entries_.emplace_back();
    if (2 * entries_.size() > table_.size()) rebuild(2 * table_.size());
  }
  const std::uint32_t record = unused_.back();
  unused_.pop_back();
  invariant(!entries_[record].is_used, "a record belongs to one key");
  ++added_;
  entries_[record] = {key, true, true};
  return last_record_ = table_[place_of(key)] = record;
}

void key_index::rebuild(std::size_t places) {
  table_.assign(places, absent);
  for_each([this](std::uint32_t key, std::uint32_t record) { table_[place_of(key)] = record; });
}

void key_index::sweep(const std::function<bool(std::uint32_t key)>& discard) {
  invariant(dense_keys_ == 0, "only a hashed index is swept");
  for_each([&](std::uint32_t key, std::uint32_t record) {
    last_key_ = key;
    last_record_ = record;
    const bool stays = entries_[record].is_recent || !discard(key);
    entries_[record] = {key, stays, false};
    if (!stays) unused_.push_back(record);
  });
  last_key_ = UINT64_MAX;
  added_ = 0;
  rebuild(table_.size());
}

}  // namespace lockmark::check
