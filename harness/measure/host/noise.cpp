#include "harness/measure/host/noise.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>

#include "harness/base/invariant.hpp"
#include "harness/base/stats/confidence.hpp"

namespace lockmark::noise {
namespace {

constexpr double delay_step = 1.25;

// The idle thread may wait for a core that a busy server has. The arrivals of an open loop show
// whether such short waits reached the load.
double late_wake_share(const stalls& host, double ns) {
  constexpr std::int64_t fewest_arrivals = 200;
  const double share = host.wake_delays.share_above(ns);
  if (!host.utilization || host.start_delays.longest_ns() == 0 ||
      host.start_delays.count() < fewest_arrivals)
    return share;
  return std::min(share, (safety_factor * host.start_delays.share_above(ns)) +
                             host.wake_delays.share_above(time_slice_ns));
}

// By this factor, the time in a queue shrinks if its service times shrink by `factor`.
double queueing_factor(double factor, double utilization) {
  if (factor >= 1) return 1;
  if (utilization > 1) return std::max(0.0, ((utilization * factor) - 1) / (utilization - 1));
  return factor * (1 - utilization) / (1 - (utilization * factor));
}

double best_latency_ns(stalls host, const stats::attempts& all, double q) {
  // Slower attempts meet more stalls, but they cannot move this quantile.
  const auto seen_ns = static_cast<double>(all.at_quantile(q).value_ns);
  host.attempt_ns = std::min(host.attempt_ns, 2 * seen_ns);
  // Stalls that are much shorter than the median average out, and cost it only their share.
  const bool average_out = q <= 0.5 && seen_ns > 3 * host.longest_ns();
  const double stalled = host.time_share(usual_wake_ns) * host.queue_factor();
  double best_ns = average_out ? std::max(0.0, seen_ns * (1 - (safety_factor * stalled))) : 0;
  const double last_ns = std::max(usual_wake_ns, host.longest_ns() * host.queue_factor());
  for (int step = 0;; ++step) {
    const double ns = std::min(last_ns, usual_wake_ns * std::pow(delay_step, step));
    if (const double undelayed = q - host.delayed_share(ns); undelayed > 0) {
      const auto value_ns = static_cast<double>(all.at_quantile(undelayed).value_ns);
      // A long attempt also meets its share of the shorter stalls.
      const double others = host.time_share(usual_wake_ns) - host.time_share(ns);
      best_ns = std::max(best_ns, (value_ns * (1 - others)) - (ns - usual_wake_ns));
    }
    if (ns >= last_ns) return best_ns;
  }
}

// The share of the throughput that stalls have cost. A client sleeps through most short ones.
double stalled_share(const evidence& seen) {
  const stalls& host = seen.stalls;
  const double from_ns = seen.shortest_stall_ns;
  const double of_time = host.time_share(from_ns) + (from_ns * host.rate(from_ns));
  const double longest_ns = std::max(host.longest_ns(), 1.0);
  return std::min(largest_loss, of_time * std::min(1.0, wakes_per_cycle * longest_ns / 2 /
                                                            std::max(1.0, seen.cycle_ns)));
}

// A quantile without the longer waits for a load thread, which need not be stalls of the host.
double without_thread_lag_ns(const evidence& seen, const stats::attempts& all, double q) {
  const std::int64_t lag_ns =
      seen.thread_lag == nullptr ? 0 : seen.thread_lag->value_at_quantile(q);
  return static_cast<double>(all.at_quantile(q).value_ns) -
         (lag_factor * std::max(0.0, static_cast<double>(lag_ns) - usual_wake_ns));
}

void add_latencies(const evidence& seen, const stats::attempts& all, range& to) {
  const auto fastest_ns = static_cast<double>(seen.delays_all_calls ? 0 : all.granted.min_ns());
  for (std::size_t i = 0; i < quantiles.size(); ++i) {
    const double q = quantiles.at(i);
    if (q > to.failed_share && all.at_quantile(q - to.failed_share).censored) continue;
    const double undelayed_ns =
        std::min(best_latency_ns(seen.stalls, all, q), without_thread_lag_ns(seen, all, q));
    const double beyond_fastest_ns = std::max(0.0, undelayed_ns - fastest_ns);
    const double best_ns = fastest_ns + (to.time_factor * beyond_fastest_ns);
    to.best_ns.at(i) = best_ns;
    // The rarest latencies are disturbed on any host. They are marked together with p99.
    if (q > 0.99 || all.count() < stats::samples_needed(q)) continue;
    const double gain = static_cast<double>(all.at_quantile(q).value_ns) / std::max(1.0, best_ns);
    if (!to.marks_from && gain > (i == 0 ? marked_median_gain : marked_tail_gain))
      to.marks_from = q;
    to.changes_answer = to.changes_answer || (i == 0 && gain > reserved_median_gain);
  }
}

}  // namespace

delays::delays(const stats::histogram& values) : longest_ns_(static_cast<double>(values.max_ns())) {
  values.for_each_bucket([this](std::int64_t lowest_ns, std::int64_t, std::int64_t more) {
    buckets_.push_back({lowest_ns, count() + more});
  });
}

double delays::share_above(double ns) const {
  if (ns >= longest_ns_) return 0;
  const auto above = std::ranges::upper_bound(buckets_, std::llround(ns), {}, &bucket::lowest_ns);
  if (above == buckets_.begin()) return 1;
  return 1 - (static_cast<double>((above - 1)->up_to_here) / static_cast<double>(count()));
}

double stalls::longest_ns() const {
  return std::max({wake_delays.longest_ns(), start_delays.longest_ns(),
                   freezes_ns.empty() ? 0 : std::ranges::max(freezes_ns)});
}

double stalls::time_share(double ns) const {
  double frozen_ns = 0;
  for (const double length_ns : freezes_ns) frozen_ns += std::max(0.0, length_ns - ns);
  return std::max(late_wake_share(*this, ns), frozen_ns / std::max(1.0, workers * window_ns));
}

// A long stall leaves wake-ups with every delay up to its length, so the share of those in a range
// of delays, divided by the width of that range, is the rate of such stalls. A narrow range may
// have no wake-up by chance, so the rate is never less than that of longer stalls.
double stalls::rate(double ns) const {
  if (ns >= longest_ns() || window_ns <= 0) return 0;
  const auto frozen =
      std::ranges::count_if(freezes_ns, [ns](double length) { return length > ns; });
  return std::max({1 / window_ns, static_cast<double>(frozen) / (workers * window_ns), rate(2 * ns),
                   (late_wake_share(*this, ns) - late_wake_share(*this, 2 * ns)) / ns});
}

double stalls::queue_factor() const {
  return utilization
             ? std::max(safety_factor, 1 / std::max(least_spare_share, std::abs(1 - *utilization)))
             : 1;
}

double stalls::delayed_share(double ns) const {
  // A stall bunches the clients that hold a key, and those in the calls before and after the hold.
  // If stalls are frequent, these clients are still together at the next.
  const double exposed_ns = hold_ns + (2 * std::min(hold_ns, attempt_ns));
  const double bunched = std::min(rate(ns) * exposed_ns, time_share(ns));
  const double caught = (safety_factor * rate(std::max(usual_wake_ns, ns / safety_factor)) *
                         (ns < longest_ns() ? attempt_ns : 0)) +
                        (bunched / std::max(least_spare_share, 1 - (2 * bunched)));
  if (!utilization) return std::min(1.0, caught + start_delays.share_above(ns));
  const auto arrived = [this](double left_ns) {
    return std::max(time_share(left_ns), start_delays.share_above(left_ns));
  };
  // A fair queue passes the delay on to later arrivals. An unfair one keeps the arrivals of the
  // stall waiting until it is empty.
  const double unfair = arrived(std::max(usual_wake_ns, ns / queue_factor()));
  return std::min(1.0, caught + std::max(queue_factor() * arrived(ns), unfair));
}

range range_of(const evidence& seen, double lost_share) {
  invariant(lost_share >= 0 && lost_share <= largest_loss, "noise leaves some time to the lock");
  const stalls& host = seen.stalls;
  range found;
  if (!seen.responses || seen.responses->count() == 0) return found;
  const stats::attempts& all = *seen.responses;
  found.time_factor = queueing_factor(1 - (lost_share * (1 - seen.fixed_latency_share)),
                                      host.utilization.value_or(0));
  const double frozen_ns = std::accumulate(host.freezes_ns.begin(), host.freezes_ns.end(), 0.0);
  // One attempt may span every long stall, whether a worker or the idle thread saw it.
  const double long_ns = 5 * time_slice_ns;
  const double idle_ns = host.wake_delays.share_above(long_ns) * host.window_ns;
  found.stalls_ns = std::max(frozen_ns / host.workers, idle_ns) + host.longest_ns();
  found.backlog_ns = found.stalls_ns * (host.queue_factor() - 1);

  const auto attempts = static_cast<double>(all.count());
  const double failed = static_cast<double>(all.censored) / attempts;
  const double too_slow = (1 - failed) * ((1 / std::max(least_spare_share, found.time_factor)) - 1);
  found.failed_share =
      std::min(failed, too_slow + host.delayed_share(std::max(usual_wake_ns, seen.wait_ns / 4)));

  const double stalled = stalled_share(seen);
  found.tps_gain = 1 / ((1 - stalled) * (1 - (lost_share * (1 - seen.fixed_cycle_share))));
  if (host.utilization && seen.tps > 0) {
    const double with_failed = 1 + (found.failed_share / std::max(least_spare_share, 1 - failed));
    const double with_all = std::max(1.0, 1e9 * attempts / host.window_ns / seen.tps);
    found.tps_gain = std::min(std::max(found.tps_gain, with_failed), with_all);
  }
  found.marks_tps = found.tps_gain > marked_tps_gain;
  found.changes_answer = found.tps_gain > reserved_tps_gain;
  add_latencies(seen, all, found);
  return found;
}

}  // namespace lockmark::noise
