#include "harness/trace/key_census.hpp"

#include <algorithm>

#include "harness/base/key_space.hpp"
#include "harness/config/load_limits.hpp"

namespace lockmark::trace {
namespace {

constexpr std::size_t frequent_counters = 1024;
constexpr std::size_t hottest_listed = 10;
constexpr std::size_t max_name_bytes = 60;

// Replaces C0 and C1 control characters, and cuts at a character boundary.
std::string display_name(std::string_view key) {
  const auto byte = [&](std::size_t i) {
    return i < key.size() ? static_cast<unsigned char>(key[i]) : 0U;
  };
  std::size_t end = std::min(key.size(), max_name_bytes);
  while (end > 0 && (byte(end) & 0xc0U) == 0x80U) --end;
  std::string name;
  for (std::size_t i = 0; i < end; ++i) {
    const bool is_c1 = byte(i) == 0xc2 && byte(i + 1) < 0xa0;
    name += byte(i) < 0x20 || byte(i) == 0x7f || is_c1 ? '?' : key[i];
    if (is_c1) ++i;
  }
  return end < key.size() ? name + "..." : name;
}

}  // namespace

std::uint32_t key_census::add(std::string_view key) {
  const std::size_t hash = std::hash<std::string_view>{}(key);
  for (auto* const counters : {&first_, &frequent_}) {
    const auto found = counters->find(hash);
    if (found == counters->end()) continue;
    ++found->second.requests;
    return found->second.number;
  }
  if (first_.size() < small_key_space) {
    const auto number = static_cast<std::uint32_t>(first_.size());
    first_[hash] = {.name = display_name(key), .number = number, .requests = 1};
    return number;
  }
  overflowed_ = true;
  const auto number =
      static_cast<std::uint32_t>(small_key_space + (hash % (config::max_keys - small_key_space)));
  if (frequent_.size() < frequent_counters) {
    frequent_[hash] = {.name = display_name(key), .number = number, .requests = 1};
    return number;
  }
  for (auto at = frequent_.begin(); at != frequent_.end();) {
    at = --at->second.requests == 0 ? frequent_.erase(at) : std::next(at);
  }
  return number;
}

void key_census::describe(summary& trace) const {
  if (!overflowed_) trace.keys = first_.size();
  std::vector<const hot_key*> all;
  for (const auto* const counters : {&first_, &frequent_}) {
    for (const auto& [hash, key] : *counters) all.push_back(&key);
  }
  std::ranges::sort(all, [](const hot_key* a, const hot_key* b) {
    return a->requests != b->requests ? a->requests > b->requests : a->number < b->number;
  });
  all.resize(std::min(all.size(), hottest_listed));
  for (const hot_key* const key : all) trace.hottest.push_back(*key);
}

std::uint32_t fold_key(std::uint32_t key, std::uint64_t size) {
  if (key < size) return key;
  return static_cast<std::uint32_t>(small_key_space + (key % (size - small_key_space)));
}

}  // namespace lockmark::trace
