#include "harness/stats/censored.hpp"

#include <algorithm>

namespace lockmark::stats {
namespace {

histogram& allocated(std::optional<histogram>& times, int digits) {
  return times ? *times : times.emplace(digits);
}

// A lower bound is rounded down, unlike the other values of a histogram.
std::int64_t at_least_ns(const histogram& times, std::int64_t rank) {
  if (rank >= times.count()) return times.max_ns();
  return std::max(times.min_ns(), times.lowest_equivalent(times.value_at_rank(rank)));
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
  rank -= granted.count();
  quantile_ns found{.value_ns = granted.max_ns(), .censored = true};
  if (failed == nullptr) return found;
  if (const auto& refused = failed->refused) {
    found.value_ns = std::max(found.value_ns, at_least_ns(*refused, rank));
    found.refused = rank <= refused->count();
    rank -= refused->count();
  }
  if (const auto& others = failed->others; others && !found.refused) {
    found.value_ns = std::max(found.value_ns, at_least_ns(*others, rank));
  }
  return found;
}

}  // namespace lockmark::stats
