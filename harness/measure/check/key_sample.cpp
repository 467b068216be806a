#include "harness/measure/check/key_sample.hpp"

#include <cmath>
#include <numbers>
#include <numeric>

namespace lockmark::check {

key_sample::key_sample(std::uint64_t keys, std::uint64_t hot, std::span<const std::uint32_t> listed)
    : keys_(keys), hot_(listed.empty() ? std::min(hot, keys) : 0) {
  for (const std::uint32_t key : listed) {
    if (key < keys && std::ranges::find(listed_, key) == listed_.end()) listed_.push_back(key);
  }
  // Fibonacci hashing spreads any run of consecutive numbers evenly.
  const std::uint64_t others = keys_ - hot_;
  if (others < 2) return;
  factor_ = static_cast<std::uint64_t>(static_cast<double>(others) / std::numbers::phi);
  while (std::gcd(factor_, others) != 1) ++factor_;
}

std::uint64_t key_sample::rank(std::uint32_t key) const {
  if (key < hot_ || key >= keys_) return key;
  const auto place = static_cast<std::uint64_t>(std::ranges::find(listed_, key) - listed_.begin());
  return place < listed_.size() ? place : hot_ + listed_.size() + hashed(key - hot_);
}

bool key_sample::narrow(std::uint64_t limit) {
  if (limit >= std::min(limit_, keys_)) return false;
  limit_ = limit;
  return true;
}

std::uint64_t key_sample::size() const {
  if (is_whole()) return keys_;
  // A listed key leaves its place among the hashed ones empty.
  const auto empty_places = std::ranges::count_if(
      listed_, [this](std::uint32_t key) { return listed_.size() + hashed(key) < limit_; });
  return limit_ - static_cast<std::uint64_t>(empty_places);
}

double key_sample::weight(std::uint32_t key) const {
  const std::uint64_t hottest = hot_ + listed_.size();
  if (is_whole() || limit_ <= hottest || rank(key) < hottest) return 1;
  return static_cast<double>(keys_ - hot_) / static_cast<double>(limit_ - hottest);
}

std::uint64_t limit_for_buffer(double fill, std::uint64_t keys) {
  constexpr double steps = 8;
  const double step = std::floor((fill - 0.5) * 20);
  if (step < 0) return no_key_limit;
  if (step > steps) return 0;
  const double kept = std::pow(static_cast<double>(keys), std::max(0.0, 1 - ((step + 1) / steps)));
  return std::max<std::uint64_t>(1, static_cast<std::uint64_t>(kept));
}

}  // namespace lockmark::check
