#include "studies/capacity/model/queue_model.hpp"

#include <algorithm>
#include <cmath>

namespace lockmark::capacity {

double most_grants_per_s(const service_time& s) {
  return 1 / s.mean_s;
}

double waiting::quantile_s(double q) const {
  // A share of 1 - utilisation does not wait at all.
  if (q <= 1 - utilisation || utilisation <= 0) return 0;
  return mean_s / utilisation * std::log(utilisation / (1 - q));
}

double waiting::share_beyond(double wait_s) const {
  return mean_s > 0 ? utilisation * std::exp(-wait_s * utilisation / mean_s) : 0;
}

std::optional<waiting> predict(const service_time& s, double rate_per_s) {
  const double utilisation = rate_per_s * s.mean_s;
  if (utilisation >= 1) return std::nullopt;
  return waiting{utilisation, rate_per_s * s.second_moment_s2 / (2 * (1 - utilisation))};
}

}  // namespace lockmark::capacity
