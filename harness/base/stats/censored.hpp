// Quantiles over all attempts, including those that were never granted.
//
// A histogram of grants alone looks better the worse the lock gets. So attempts are ranked in four
// groups: grants, refusals, other failures, and attempts without a time, such as dropped ones.
// A quantile beyond the grants is censored. Its value is that quantile of the times that all
// attempts took, whatever their outcome. That is a lower bound, because an attempt that failed
// would have needed longer for a grant.
//
// It formats nothing, and estimates no error (confidence.hpp).
#pragma once

#include <cstdint>
#include <optional>

#include "harness/base/stats/histogram.hpp"

namespace lockmark::stats {

// A number of nanoseconds or, if `censored`, only a lower bound: "> value_ns".
struct quantile_ns {
  std::int64_t value_ns = 0;
  bool censored = false;
  bool refused = false;  // censored by an attempt that was refused before its timeout

  bool operator==(const quantile_ns&) const = default;
};

// How long attempts took that ended without a grant. A histogram is allocated on its first use.
struct failed_times {
  int digits = 3;
  std::optional<histogram> refused{};  // before their timeout
  std::optional<histogram> others{};   // timeouts, errors and unfinished attempts

  void record(std::int64_t took_ns, bool was_refused, std::int64_t count = 1);
  void merge(const failed_times& other);
  void reset();
  histogram both() const;
};

// A view of one series of attempts; `granted` and `failed` must outlive it.
struct attempts {
  const histogram& granted;
  std::int64_t censored = 0;             // attempts without a grant, >= 0
  const failed_times* failed = nullptr;  // those of them that have a time

  std::int64_t count() const { return granted.count() + censored; }

  // The rank-th of all attempts, rank from 1; {0, false} if there are none. A censored value can
  // be lower than the slowest grants.
  quantile_ns at_rank(std::int64_t rank) const;

  // HdrHistogram's convention: rank ceil(q * count). Censored exactly if the share of attempts
  // without a grant exceeds 1 - q.
  quantile_ns at_quantile(double q) const {
    return at_rank(histogram::rank_of_quantile(q, count()));
  }
};

// The longest of several waits, which is censored if any of them ended without a grant.
inline quantile_ns longest_of(const quantile_ns& a, const quantile_ns& b) {
  return {std::max(a.value_ns, b.value_ns), a.censored || b.censored};
}

}  // namespace lockmark::stats
