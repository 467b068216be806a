// The metrics that describe a run. Every output takes them from this table, so that they all show
// the same numbers under the same names. figures.cpp has the unit of each, and row::cell() its
// bounds.
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

namespace lockmark::report {

struct headline_metric {
  std::string_view name;       // in every output
  std::string_view of_lock;    // the metric for a job that only locks
  std::string_view of_writes;  // for a job that writes, whose operation ends after its commit
  std::string_view field;      // in CSV, JSON and JUnit; empty if they leave it out
};

// The TPS and the success rate of a job that writes count commits.
inline constexpr std::array headline_metrics{
    headline_metric{"tps", "tps", "tps", "tps"},
    headline_metric{"success_rate", "success_rate", "success_rate", "success_rate"},
    headline_metric{"p50", "p50", "operation_p50", "latency_p50_ns"},
    headline_metric{"p90", "p90", "operation_p90", ""},
    headline_metric{"p99", "p99", "operation_p99", "latency_p99_ns"},
    headline_metric{"max", "max", "operation_max", ""},
    headline_metric{"granted_p50", "granted_p50", "committed_p50", ""},
    headline_metric{"granted_p99", "granted_p99", "committed_p99", ""},
    headline_metric{"violations", "violations", "violations", "violations"},
    headline_metric{"lost_updates", "lost_updates", "lost_updates", "lost_updates"},
    headline_metric{"oversold", "oversold", "oversold", "oversold"},
    headline_metric{"unserved_clients", "unserved_clients", "unserved_clients",
                    "unserved_clients"}};

// The metric that outputs show under `name`. Any other metric stands for itself.
constexpr std::string_view headline_source(std::string_view name, bool writes) {
  const auto* const found = std::ranges::find(headline_metrics, name, &headline_metric::name);
  if (found == headline_metrics.end()) return name;
  return writes ? found->of_writes : found->of_lock;
}

}  // namespace lockmark::report
