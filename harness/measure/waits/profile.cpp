#include "harness/measure/waits/profile.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <ranges>
#include <stdexcept>

namespace lockmark::waits {
namespace {

constexpr unsigned class_bits = 4;
constexpr std::size_t most_classes = std::size_t{64} << class_bits;

std::size_t class_of(std::int64_t response_ns) {
  const auto ns = static_cast<std::uint64_t>(std::max<std::int64_t>(response_ns, 0));
  const auto shift = static_cast<unsigned>(std::bit_width(ns >> (class_bits + 1)));
  return (std::size_t{shift} << class_bits) + (ns >> shift);
}

// Visits every sum of a profile in a fixed order.
template <class Profile, class Visit>
void for_each_sum(Profile& p, Visit visit) {
  for (auto* sum : {&p.contended, &p.handoff_ns, &p.handoffs, &p.blocked_in_pool_ns,
                    &p.coupling.long_wait_ns}) {
    visit(*sum);
  }
  for (auto& w : p.coupling.windows) {
    for (auto* sum : {&w.weight, &w.with_release, &w.over_after.sum, &w.over_after.squares,
                      &w.over_earlier.sum, &w.over_earlier.squares})
      visit(*sum);
  }
  for (auto& one_class : p.by_length) {
    visit(one_class.attempts);
    for (auto& ns : one_class.ns) visit(ns);
  }
}

}  // namespace

bool coupling::excess::is_beyond_chance() const {
  constexpr double standard_errors = 3;
  return sum > standard_errors * std::sqrt(squares);
}

std::optional<coupling::finding> coupling::found() const {
  constexpr double least_with_release = 0.85;
  constexpr double least_excess = 0.5;
  for (std::size_t i = 0; i < widths; ++i) {
    const window& w = windows[i];
    const auto is_clear = [&w](const excess& e) {
      return e.sum >= least_excess * w.weight && e.is_beyond_chance();
    };
    if (w.with_release < least_with_release * w.weight) continue;
    if (!is_clear(w.over_after) || !is_clear(w.over_earlier)) continue;
    // The narrowest window fits into every long wait that was examined.
    return finding{long_wait_ns * w.weight / windows[0].weight, width_ns(i)};
  }
  return std::nullopt;
}

void profile::add(const split& attempt, std::int64_t response_ns, double weight) {
  const std::size_t index = class_of(response_ns);
  if (index >= by_length.size()) by_length.resize(index + 1);
  by_length[index].add(attempt, weight);
}

split profile::all() const {
  split sum;
  for (const split& one_class : by_length) sum.add(one_class);
  return sum;
}

split profile::slowest() const {
  const double wanted = std::max(1.0, all().attempts / 100);
  split sum;
  for (const split& one_class : std::views::reverse(by_length)) {
    if (one_class.attempts <= 0) continue;
    const double missing = wanted - sum.attempts;
    sum.add(one_class, std::min(1.0, missing / one_class.attempts));
    if (one_class.attempts >= missing) break;
  }
  return sum;
}

std::vector<double> profile::sums() const {
  std::vector<double> list;
  for_each_sum(*this, [&list](double sum) { list.push_back(sum); });
  return list;
}

void profile::add_sums(const std::vector<double>& other) {
  constexpr std::size_t per_class = 1 + all_parts.size();
  const std::size_t fixed = profile{}.sums().size();
  const std::size_t classes = (other.size() - std::min(fixed, other.size())) / per_class;
  const auto is_finite = [](double sum) { return std::isfinite(sum); };
  if (other.size() != fixed + (classes * per_class) || classes > most_classes ||
      !std::ranges::all_of(other, is_finite)) {
    throw std::runtime_error("the wait profile is malformed");
  }
  by_length.resize(std::max(by_length.size(), classes));
  auto next = other.begin();
  for_each_sum(*this, [&](double& sum) { sum += next == other.end() ? 0 : *next++; });
}

}  // namespace lockmark::waits
