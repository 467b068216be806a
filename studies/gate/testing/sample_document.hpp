// For tests: the fields of gate.json that are exported as metrics.
#pragma once

#include <nlohmann/json.hpp>

namespace lockmark::metrics {

inline nlohmann::ordered_json sample_gate() {
  return nlohmann::ordered_json::parse(R"({
    "job": "contended", "baseline": "old", "candidate": "new", "verdict": "REGRESSION",
    "invalid": false, "pairs": 12, "violations": 0,
    "metrics": [
      {"name": "throughput", "verdict": "REGRESSION", "higher_is_better": true, "exact": false,
       "tolerated": 0.05, "baseline": 1000, "candidate": 800, "change_known": true,
       "assessment": {"worsening": 0.25, "least": 0.2, "most": null}},
      {"name": "acquire_p50", "verdict": "PASS", "higher_is_better": false, "exact": false,
       "tolerated": 0.1, "baseline": 2000000, "candidate": 2020000, "change_known": true,
       "assessment": {"worsening": 0.01, "least": -0.02, "most": 0.04}}]})");
}

}  // namespace lockmark::metrics
