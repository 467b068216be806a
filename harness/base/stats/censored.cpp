#include "harness/base/stats/censored.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace lockmark::stats {
namespace {

histogram& allocated(std::optional<histogram>& times, int digits) {
  return times ? *times : times.emplace(digits);
}

// The rank-th shortest time of any attempt. As a lower bound it is rounded down, unlike the other
// values of a histogram.
std::int64_t at_least_ns(const attempts& all, std::int64_t rank) {
  std::vector<std::pair<std::int64_t, std::int64_t>> counts_by_time;
  const auto add = [&](const histogram& times) {
    if (times.empty()) return;
    times.for_each_bucket([&](std::int64_t low_ns, std::int64_t, std::int64_t count) {
      counts_by_time.emplace_back(std::max(low_ns, times.min_ns()), count);
    });
    --counts_by_time.back().second;  // the longest time is known exactly
    counts_by_time.emplace_back(times.max_ns(), 1);
  };
  add(all.granted);
  if (all.failed != nullptr && all.failed->refused) add(*all.failed->refused);
  if (all.failed != nullptr && all.failed->others) add(*all.failed->others);
  std::ranges::sort(counts_by_time);
  for (const auto& [ns, count] : counts_by_time) {
    rank -= count;
    if (rank <= 0) return ns;
  }
  return counts_by_time.empty() ? 0 : counts_by_time.back().first;
}

}  // namespace

void failed_times::record(std::int64_t took_ns, bool was_refused, std::int64_t count) {
  allocated(was_refused ? refused : others, digits).record(took_ns, count);
}

void failed_times::merge(const failed_times& other) {
  if (other.refused) allocated(refused, digits).merge(*other.refused);
  if (other.others) allocated(others, digits).merge(*other.others);
}

void failed_times::reset() {
  if (refused) refused->reset();
  if (others) others->reset();
}

histogram failed_times::both() const {
  histogram all(digits);
  if (refused) all.merge(*refused);
  if (others) all.merge(*others);
  return all;
}

quantile_ns attempts::at_rank(std::int64_t rank) const {
  if (censored == 0) return {granted.value_at_rank(rank)};
  if (rank <= granted.count()) return {std::min(granted.value_at_rank(rank), granted.max_ns())};
  const std::int64_t refusals = failed != nullptr && failed->refused ? failed->refused->count() : 0;
  return {.value_ns = at_least_ns(*this, rank),
          .censored = true,
          .refused = rank <= granted.count() + refusals};
}

}  // namespace lockmark::stats
