#include "studies/capacity/model/trace_queues.hpp"

#include <algorithm>
#include <cmath>

namespace lockmark::capacity {
namespace {

enum class late_requests : std::uint8_t { hold_their_key, give_up };

double late_share_at(const trace_queues& trace, double speed, double limit_s,
                     late_requests policy) {
  std::vector<double> free_s(trace.keys);
  double late = 0;
  for (const queued_request& request : trace.requests) {
    const double at_s = request.at_s / speed;
    const double start_s = std::max(at_s, free_s[request.key]);
    const bool is_late = start_s - at_s > limit_s;
    late += is_late ? 1 : 0;
    if (!is_late || policy == late_requests::hold_their_key)
      free_s[request.key] = start_s + request.hold_s;
  }
  return late / trace.all_requests;
}

double rate_with_late_share(const trace_queues& trace, const objective& goal, double share,
                            late_requests policy) {
  const double limit_s = goal.limit_s();
  double low = 1e-4;
  double high = 1e6;
  if (late_share_at(trace, high, limit_s, policy) <= share) return HUGE_VAL;
  while (high / low > 1.01) {
    const double speed = std::sqrt(low * high);
    (late_share_at(trace, speed, limit_s, policy) > share ? high : low) = speed;
  }
  return high * trace.all_requests / trace.length_s;
}

}  // namespace

double trace_queues::limit_per_s(const objective& goal) const {
  return rate_with_late_share(*this, goal, goal.allowed(), late_requests::hold_their_key);
}

double trace_queues::hopeless_per_s(const objective& goal, double late_share) const {
  return rate_with_late_share(*this, goal, late_share, late_requests::give_up);
}

}  // namespace lockmark::capacity
