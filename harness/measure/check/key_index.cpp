#include "harness/measure/check/key_index.hpp"

#include <bit>

#include "harness/base/invariant.hpp"

namespace lockmark::check {

key_index::key_index(std::size_t keys, std::size_t most_dense, std::size_t sweep_every)
    : sweep_every_(keys <= most_dense ? SIZE_MAX : sweep_every),
      hash_factor_(keys <= most_dense ? std::uint64_t{1} << 32U : 0x9e3779b97f4a7c15),
      table_(keys <= most_dense ? 2 * std::bit_ceil(keys) : 16) {}

key_index::~key_index() {
  for (std::vector<std::byte>& record : records_) {
    for (const part& p : parts_) p.destroy(&record[p.offset]);
  }
}

std::size_t key_index::add_part(part p) {
  invariant(records_.empty(), "all records have the same parts");
  p.offset = record_size_;
  record_size_ += (p.size + part_alignment - 1) / part_alignment * part_alignment;
  return parts_.emplace_back(p).offset;
}

std::byte* key_index::look_up(std::uint32_t key) {
  entry* found = &table_[place_of(key)];
  if (found->record == nullptr) {
    if (unused_.empty()) {
      add_record();
      found = &table_[place_of(key)];
    }
    *found = {unused_.back(), key};
    unused_.pop_back();
    ++added_;
  }
  found->is_recent = true;
  last_key_ = key;
  return last_record_ = found->record;
}

void key_index::add_record() {
  std::vector<std::byte>& record = records_.emplace_back(record_size_);
  for (const part& p : parts_) p.construct(&record[p.offset]);
  unused_.push_back(record.data());
  if (2 * records_.size() <= table_.size()) return;
  old_table_.assign(2 * table_.size(), {});
  table_.swap(old_table_);
  for (const entry& e : old_table_) {
    if (e.record != nullptr) table_[place_of(e.key)] = e;
  }
}

void key_index::sweep(const std::function<bool(std::uint32_t key)>& discard) {
  old_table_.assign(table_.size(), {});
  table_.swap(old_table_);
  for (const entry& e : old_table_) {
    if (e.record == nullptr) continue;
    last_key_ = e.key;
    last_record_ = e.record;
    if (!e.is_recent && discard(e.key)) {
      unused_.push_back(e.record);
    } else {
      table_[place_of(e.key)] = {e.record, e.key};
    }
  }
  last_key_ = UINT64_MAX;
  added_ = 0;
}

}  // namespace lockmark::check
