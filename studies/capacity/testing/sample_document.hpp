// For tests: the fields of capacity.json that are exported as metrics.
#pragma once

#include <nlohmann/json.hpp>

namespace lockmark::metrics {

inline nlohmann::ordered_json sample_capacity() {
  return nlohmann::ordered_json::parse(R"({
    "name": "redis/lua", "lock": "redis/lua", "topology": "redis", "scenario": "many_keys",
    "started_utc": "2026-01-01T00:00:00Z", "objectives": ["p99<20ms"], "lock_failure": null,
    "wanted_per_s": 5000, "answer": {"verdict": "NO"},
    "highest_rate_per_s": {"value": 900},
    "limit_per_s": {"value": 1000, "low": 950, "high": null},
    "probes": [
      {"rate_per_s": 500, "granted_per_s": 498, "verdict": "passes", "quantiles_of_last_run": [
        {"q": 0.99, "value": {"s": 0.004, "at_least": false}},
        {"q": 0.5, "value": {"s": 0.001, "at_least": false}}]},
      {"rate_per_s": 2000, "granted_per_s": 1100, "verdict": "fails", "quantiles_of_last_run": [
        {"q": 0.99, "value": {"s": 1, "at_least": true}}, {"q": 0.5, "value": null}]}]})");
}

}  // namespace lockmark::metrics
