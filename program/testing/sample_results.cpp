#include "program/testing/sample_results.hpp"

#include <algorithm>

#include "harness/output/metrics/testing/result_pages.hpp"
#include "studies/capacity/report/prometheus.hpp"
#include "studies/capacity/testing/sample_document.hpp"
#include "studies/gate/report/prometheus.hpp"
#include "studies/gate/testing/sample_document.hpp"

namespace lockmark::metrics {

families sample_result_families() {
  command_results table({"table", "1"}), capacity({"capacity", "2", 0, add_capacity}),
      gate({"gate", "3", 0, add_gate});
  report::row mixed = sample_row();
  mixed.operations.emplace_back().name = "checkout";
  table.add_run("row", 0, mixed,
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
