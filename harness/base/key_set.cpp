#include "harness/base/key_set.hpp"

#include <algorithm>

namespace lockmark {
namespace {

constexpr unsigned block_bits = 16;
constexpr std::uint32_t block_keys = 1U << block_bits;
constexpr std::size_t max_listed_keys = block_keys / 16;

}  // namespace

void key_set::block::add(std::uint16_t low) {
  if (size == block_keys) return;
  if (bitmap.empty()) {
    const auto at = std::ranges::lower_bound(list, low);
    if (at != list.end() && *at == low) return;
    list.insert(at, low);
    if (++size < max_listed_keys) return;
    bitmap.resize(block_keys);
    for (const std::uint16_t member : list) bitmap[member] = true;
    list = std::vector<std::uint16_t>();
  } else if (!bitmap[low]) {
    bitmap[low] = true;
    if (++size == block_keys) bitmap = std::vector<bool>();
  }
}

void key_set::block::append(std::uint32_t base, std::uint32_t from, std::size_t limit,
                            std::vector<std::uint32_t>& out) const {
  if (size < max_listed_keys) {
    auto at = std::ranges::lower_bound(list, from);
    for (; at != list.end() && out.size() < limit; ++at) out.push_back(base + *at);
    return;
  }
  for (std::uint32_t low = from; low < block_keys && out.size() < limit; ++low) {
    if (size == block_keys || bitmap[low]) out.push_back(base + low);
  }
}

void key_set::add(std::uint32_t key) {
  const std::scoped_lock guard(mutex_);
  blocks_[key >> block_bits].add(static_cast<std::uint16_t>(key));
}

std::vector<std::uint32_t> key_set::batch(std::uint64_t from, std::size_t limit) const {
  const std::scoped_lock guard(mutex_);
  std::vector<std::uint32_t> keys;
  auto at = blocks_.lower_bound(static_cast<std::uint32_t>(from >> block_bits));
  for (; at != blocks_.end() && keys.size() < limit; ++at) {
    const std::uint32_t base = at->first << block_bits;
    at->second.append(base, from > base ? static_cast<std::uint32_t>(from - base) : 0, limit, keys);
  }
  return keys;
}

}  // namespace lockmark
