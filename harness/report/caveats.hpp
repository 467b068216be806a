// Which metrics of a closed-loop run were limited by the load generator or its host.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "harness/report/figures.hpp"

namespace lockmark::report {

struct affected_metrics {
  bool throughput = true;
  bool median = true;
  bool tail = true;  // percentiles above the median, the mean and the maximum

  bool includes(const figure& f) const;
  bool includes_quantile(double q) const { return q <= 0.5 ? median : tail; }
};

// `content` is a run.json whose verdict is a bound. Unknown reasons affect every metric.
affected_metrics affected_metrics_of(const nlohmann::ordered_json& content);

// Whether a reason in a run's verdict is about the load generator or its host, and whether such a
// reason can limit the metric.
bool is_generator_limit(const std::string& reason_id);
bool can_limit(const std::string& reason_id, const figure& f);

// Whether a reason is a stall of the host, which does not depend on the lock.
bool is_host_noise(const std::string& reason_id);

}  // namespace lockmark::report
