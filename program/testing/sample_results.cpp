#include "program/testing/sample_results.hpp"

#include <algorithm>

#include "harness/result/result_json.hpp"
#include "harness/result/testing/sample_result.hpp"

namespace lockmark::metrics {

report::row sample_row() {
  return report::row_of({"sample", run::to_json(run::sample_run().r)});
}

nlohmann::ordered_json sample_capacity() {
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

nlohmann::ordered_json sample_gate() {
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

families sample_result_families() {
  command_results table({"table", "1"}), capacity({"capacity", "2"}), gate({"gate", "3"});
  table.add_run("row", 0, sample_row(),
                {0,
                 {{"certain", 1},
                  {"possible", 1},
                  {"stale_token", 1},
                  {"lost_update", 1},
                  {"broken_promise", 1}}});
  capacity.set_conclusion(sample_capacity());
  gate.set_conclusion(sample_gate());
  families all;
  for (const command_results* results : {&table, &capacity, &gate}) {
    for (prometheus::MetricFamily& family : results->exported()) {
      if (std::ranges::count(all, family.name, &prometheus::MetricFamily::name) > 0) continue;
      for (auto& series : family.metric) {
        series.label.erase(series.label.begin(), series.label.begin() + 2);
      }
      all.push_back(std::move(family));
    }
  }
  return all;
}

}  // namespace lockmark::metrics
