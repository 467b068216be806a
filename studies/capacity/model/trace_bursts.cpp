#include "studies/capacity/model/trace_bursts.hpp"

#include <algorithm>
#include <cmath>
#include <cstdint>

#include "harness/job/trace/spool.hpp"
#include "studies/capacity/model/observed.hpp"

namespace lockmark::capacity {
namespace {

constexpr double minute_s = 60;

// A server that takes the same time for every request, whatever its key. All times are those of
// the trace, so a faster replay has a longer latency limit.
class single_server {
 public:
  explicit single_server(double requests_per_s) : service_s_(1 / requests_per_s) {}

  // Returns how long a request that arrives at this time waits.
  double serve(double at_s) {
    const double start_s = std::max(at_s, free_s_);
    free_s_ = start_s + service_s_;
    return start_s - at_s;
  }

 private:
  double service_s_;
  double free_s_ = 0;
};

// The throughput of the slowest server that meets the objective in this period.
double least_throughput(trace::spool_reader& reader, const trace::row_range& period, double limit_s,
                        double allowed_late) {
  double low = period.per_second();
  double high = std::max(low, static_cast<double>(period.rows) / limit_s);
  while (high / low > 1.02) {
    const double middle = std::sqrt(low * high);
    single_server server(middle);
    double late = 0;
    for (std::uint64_t i = 0; i < period.rows && late <= allowed_late; ++i) {
      late += server.serve(to_seconds(reader.at(period.first + i).at)) > limit_s ? 1 : 0;
    }
    (late > allowed_late ? low : high) = middle;
  }
  return high;
}

// The time of the longest wait in the minute with the most late requests, if those are too many.
std::optional<double> worst_moment_s(trace::spool_reader& reader, std::uint64_t rows,
                                     single_server server, double limit_s, double allowed_late) {
  std::optional<double> worst_s;
  double most_late = allowed_late;
  for (std::uint64_t row = 0; row < rows;) {
    const double end_s = to_seconds(reader.at(row).at) + minute_s;
    double late = 0;
    double longest_wait_s = 0;
    double moment_s = 0;
    for (; row < rows && to_seconds(reader.at(row).at) < end_s; ++row) {
      const double at_s = to_seconds(reader.at(row).at);
      const double wait_s = server.serve(at_s);
      late += wait_s > limit_s ? 1 : 0;
      if (wait_s <= longest_wait_s) continue;
      longest_wait_s = wait_s;
      moment_s = at_s;
    }
    if (late <= most_late) continue;
    most_late = late;
    worst_s = moment_s;
  }
  return worst_s;
}

}  // namespace

std::optional<trace_period> find_unmeasured_burst(const replayed_trace& trace,
                                                  const std::vector<objective>& objectives,
                                                  double confirmed_per_s, double wanted_per_s) {
  if (trace.is_users_period) return std::nullopt;
  trace::spool_reader reader(trace.spool);
  const trace::row_range replayed = reader.range(duration{std::llround(1e9 * trace.from_s)},
                                                 duration{std::llround(1e9 * trace.to_s)});
  if (replayed.rows == 0 || replayed.rows == trace.summary.rows) return std::nullopt;
  const double confirmed_speed = confirmed_per_s / replayed.per_second();
  const double wanted_speed = wanted_per_s / replayed.per_second();
  for (const objective& goal : objectives) {
    const double limit_s = goal.limit_s();
    const double allowed_late = goal.allowed() * static_cast<double>(replayed.rows);
    const double shown_per_s =
        confirmed_speed *
        least_throughput(reader, replayed, confirmed_speed * limit_s, allowed_late);
    // Minutes of steady traffic differ by chance, which the margin of the plan has to cover.
    const single_server server(shown_per_s / operating_share / wanted_speed);
    const std::optional<double> moment_s =
        worst_moment_s(reader, trace.summary.rows, server, wanted_speed * limit_s, allowed_late);
    if (!moment_s) continue;
    // The longest wait is at the end of a burst.
    const double from_s = std::max(0.0, std::floor(*moment_s - (0.75 * minute_s)));
    return trace_period{.from_s = from_s, .to_s = from_s + minute_s};
  }
  return std::nullopt;
}

}  // namespace lockmark::capacity
