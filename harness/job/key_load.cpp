#include "harness/job/key_load.hpp"

#include <algorithm>
#include <cmath>
#include <set>

#include "harness/job/operations.hpp"

namespace lockmark::config {
namespace {

// Beyond the first few ranks, one key stands for those of the next quarter more ranks.
std::uint64_t next_rank(std::uint64_t rank) {
  return rank + std::max<std::uint64_t>(1, rank / 4);
}

// The sum of all weights. The tail is its integral, which is exact to five digits from here on.
double zipf_sum(const key_choice& zipf) {
  constexpr std::uint64_t exact_ranks = 100;
  double sum = 0;
  for (std::uint64_t rank = 1; rank <= std::min(zipf.keys, exact_ranks); ++rank)
    sum += std::pow(static_cast<double>(rank), -zipf.exponent);
  if (zipf.keys <= exact_ranks) return sum;
  const double from = exact_ranks + 0.5, to = static_cast<double>(zipf.keys) + 0.5;
  const double power = 1 - zipf.exponent;
  return sum + (std::abs(power) < 1e-9 ? std::log(to / from)
                                       : (std::pow(to, power) - std::pow(from, power)) / power);
}

}  // namespace

double share_of_key(const key_choice& choice, std::uint64_t rank) {
  if (rank >= choice.keys) return 0;
  if (choice.kind == key_choice::shape::zipf)
    return std::pow(static_cast<double>(rank + 1), -choice.exponent) / zipf_sum(choice);
  const std::uint64_t hot = choice.kind == key_choice::shape::hotspot ? choice.hot_count() : 0;
  if (hot == 0 || hot == choice.keys) return 1 / static_cast<double>(choice.keys);
  return rank < hot ? choice.hot_share / static_cast<double>(hot)
                    : (1 - choice.hot_share) / static_cast<double>(choice.keys - hot);
}

std::vector<key_load> key_loads_of(const job& loaded) {
  std::vector<operation> mix = operations_of(loaded);
  std::erase_if(mix, [](const operation& o) { return o.keys.is_private(); });
  // Each group lies within one key set, and ends where a distribution has a step.
  std::set<std::uint64_t> edges;
  for (const operation& o : mix) {
    for (std::uint64_t rank = 0; rank < o.key_count; rank = next_rank(rank))
      edges.insert(o.first_key + rank);
    if (o.keys.kind == key_choice::shape::hotspot) edges.insert(o.first_key + o.keys.hot_count());
    edges.insert(o.first_key + o.key_count);
  }
  std::vector<key_load> all;
  for (auto key = edges.begin(); key != edges.end() && std::next(key) != edges.end(); ++key) {
    key_load group{.keys = static_cast<double>(*std::next(key) - *key)};
    for (const operation& o : mix) {
      if (*key < o.first_key) continue;
      // An attempt takes a key at most once, so this is the chance that one of its draws hits it.
      const double missed = 1 - share_of_key(o.keys, *key - o.first_key);
      const double share = o.share * (1 - std::pow(missed, o.keys_per_attempt));
      group.share += share;
      group.held_s += share * o.hold.mean_s();
      if (share > 0) group.wait_s = std::max(group.wait_s, to_seconds(o.wait));
    }
    if (group.share > 0) all.push_back(group);
  }
  std::ranges::stable_sort(all, std::greater{}, &key_load::held_s);
  return all;
}

// With random arrivals, the number of busy clients has a standard deviation of its square root.
std::uint64_t clients_with_headroom(double busy) {
  return static_cast<std::uint64_t>(
      std::min(1e15, std::ceil((1.25 * busy) + (4 * std::sqrt(busy)))));
}

}  // namespace lockmark::config
