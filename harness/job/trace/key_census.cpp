#include "harness/job/trace/key_census.hpp"

#include <algorithm>
#include <bit>
#include <cmath>

#include "harness/base/key_space.hpp"
#include "harness/job/trace/display.hpp"
#include "harness/job/values/load_limits.hpp"

namespace lockmark::trace {
namespace {

constexpr std::size_t frequent_counters = 1024;
constexpr std::size_t hottest_listed = 10;
constexpr std::size_t max_name_bytes = 60;
constexpr unsigned sketch_bits = 16;

void add_to_sketch(std::vector<std::uint8_t>& sketch, std::uint64_t hash) {
  sketch.resize(std::size_t{1} << sketch_bits);
  std::uint8_t& rank = sketch[hash >> (64 - sketch_bits)];
  rank = std::max(rank, static_cast<std::uint8_t>(std::countl_zero(hash << sketch_bits) + 1));
}

double distinct_in_sketch(const std::vector<std::uint8_t>& sketch) {
  if (sketch.empty()) return 0;
  const auto size = static_cast<double>(sketch.size());
  double sum = 0;
  for (const std::uint8_t rank : sketch) sum += std::ldexp(1.0, -rank);
  const double estimate = 0.7213 * size * size / sum;
  const auto unused = static_cast<double>(std::ranges::count(sketch, 0));
  return estimate < 3 * size && unused > 0 ? size * std::log(size / unused) : estimate;
}

}  // namespace

std::uint32_t key_census::add(std::size_t hash, std::string_view name) {
  for (auto* const counters : {&first_, &frequent_}) {
    const auto found = counters->find(hash);
    if (found == counters->end()) continue;
    ++found->second.requests;
    return found->second.number;
  }
  if (first_.size() < small_key_space) {
    const auto number = static_cast<std::uint32_t>(first_.size());
    first_[hash] = {.name = displayable(name, max_name_bytes), .number = number, .requests = 1};
    return number;
  }
  add_to_sketch(sketch_, hash);
  const auto number =
      static_cast<std::uint32_t>(small_key_space + (hash % (config::max_keys - small_key_space)));
  if (frequent_.size() < frequent_counters) {
    frequent_[hash] = {.name = displayable(name, max_name_bytes), .number = number, .requests = 1};
    return number;
  }
  for (auto at = frequent_.begin(); at != frequent_.end();) {
    at = --at->second.requests == 0 ? frequent_.erase(at) : std::next(at);
  }
  return number;
}

std::string_view key_census::name_of(std::size_t hash) const {
  for (const auto* const counters : {&first_, &frequent_}) {
    if (const auto found = counters->find(hash); found != counters->end())
      return found->second.name;
  }
  return "(a rare key)";
}

void key_census::describe(summary& trace) const {
  if (sketch_.empty()) trace.keys = first_.size();
  trace.estimated_keys =
      first_.size() + static_cast<std::uint64_t>(std::llround(distinct_in_sketch(sketch_)));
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
