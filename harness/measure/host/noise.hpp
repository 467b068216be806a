// How much the load generator and its host could have changed each metric.
//
// Noise only adds time, so the value on a quiet host lies between the measured value and a best
// one. Marks, reservations, limits, tables, the gate and capacity all use that range.
//
// * Stalls delay some attempts. If a share e of them was delayed by more than d, the true
//   quantile q is at least the measured quantile q - e, less d. This holds for every d, so the
//   highest result counts. A few long stalls therefore widen the range of p99 and leave the median
//   alone.
// * A shortage of CPU time slows down every call. It does not stretch the job's own hold and think
//   times, and no call can become faster than the fastest one that was seen.
// * A busy load thread does both: it delays each call a little, or some calls by much.
//
// In an open loop, a queue multiplies these effects by 1 / (1 - utilization).
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "harness/base/noise_thresholds.hpp"
#include "harness/base/stats/censored.hpp"

namespace lockmark::noise {

// A copy of a histogram that can be queried often.
class delays {
 public:
  delays() = default;
  explicit delays(const stats::histogram& values);

  std::int64_t count() const { return buckets_.empty() ? 0 : buckets_.back().up_to_here; }
  double longest_ns() const { return longest_ns_; }
  double share_above(double ns) const;

 private:
  struct bucket {
    std::int64_t lowest_ns = 0;
    std::int64_t up_to_here = 0;
  };
  std::vector<bucket> buckets_;
  double longest_ns_ = 0;
};

// The stalls of a host, and the load that met them.
struct stalls {
  delays wake_delays{};              // of a thread that wakes on a fixed schedule
  delays start_delays{};             // of attempts that had an idle client
  std::vector<double> freezes_ns{};  // each of one worker
  double workers = 1;
  double window_ns = 0;
  double attempt_ns = 0;  // the mean time in which a stall can catch an attempt
  double hold_ns = 0;     // clients whose holds end during a stall then compete at once
  // Of the busiest key or of the clients, if attempts keep arriving during a stall.
  std::optional<double> utilization{};

  double longest_ns() const;
  // The share of the time at which a stall had more than `ns` to go.
  double time_share(double ns) const;
  // The share of the attempts that stalls may have delayed by more than `ns`.
  double delayed_share(double ns) const;
  // The number of stalls per nanosecond that lasted longer than `ns`.
  double rate(double ns) const;
  double queue_factor() const;
};

struct evidence {
  noise::stalls stalls{};
  std::optional<stats::attempts> responses{};
  const stats::histogram* thread_lag = nullptr;
  double tps = 0;
  double wait_ns = 0;             // the job's timeout
  bool delays_all_calls = false;  // the load threads do, so even the fastest call was too slow
  // The shares of a latency and of a cycle that more CPU time would not shorten.
  double fixed_latency_share = 0;
  double fixed_cycle_share = 0;
  double cycle_ns = 0;
  double shortest_stall_ns = usual_wake_ns;  // that costs throughput
};

inline constexpr std::array quantiles{0.5, 0.9, 0.95, 0.99, 0.999, 0.9999};
inline constexpr std::size_t p99_index = 3;

struct range {
  double tps_gain = 1;
  double failed_share = 0;  // of the attempts: noise may have made this many time out
  // The best latencies at `quantiles`. Nothing if even those attempts would have failed.
  std::array<std::optional<double>, quantiles.size()> best_ns{};
  // Any single time may have been shorter by this factor and these stalls. The wait of an attempt
  // may also include the backlog of the stalls.
  double time_factor = 1;
  double stalls_ns = 0;
  double backlog_ns = 0;

  bool marks_tps = false;
  std::optional<double> marks_from;  // this quantile and all above it
  bool changes_answer = false;

  bool marks_any() const { return marks_tps || marks_from; }
};

// `lost_share`: of the time that calls took, the part in which they may have lacked a CPU.
range range_of(const evidence& seen, double lost_share);

}  // namespace lockmark::noise
