// Prints, for tools/reference, the declarations that no lockmark command prints as JSON.
#include <exception>
#include <iostream>
#include <nlohmann/json.hpp>

#include "deploy/local/server_settings.hpp"
#include "deploy/local/topology.hpp"
#include "harness/analysis/testing/sample_result.hpp"
#include "harness/job/job.hpp"
#include "harness/job/job_keys.hpp"
#include "harness/output/metrics/families.hpp"
#include "program/testing/sample_results.hpp"
#include "runner/jobs/catalogue.hpp"
#include "workloads/fault_catalogue.hpp"
#include "workloads/jobs.hpp"

namespace lockmark {
namespace {

using nlohmann::json;

const char* type_name(prometheus::MetricType type) {
  switch (type) {
    case prometheus::MetricType::Counter: return "counter";
    case prometheus::MetricType::Gauge: return "gauge";
    case prometheus::MetricType::Histogram: return "histogram";
    default: return "untyped";
  }
}

json metric_list(const metrics::families& families) {
  json all;
  for (const auto& family : families) {
    json labels = json::array();
    for (const auto& series : family.metric) {
      for (const auto& label : series.label) labels.push_back({label.name, label.value});
    }
    all.push_back({{"name", family.name},
                   {"type", type_name(family.type)},
                   {"help", family.help},
                   {"labels", labels}});
  }
  return all;
}

json declarations() {
  run::sample_run sample;
  // Only a run with a fault exports lockmark_fault_active.
  sample.r.job.write = config::write_mode::locked;
  sample.r.job.operations = {{"transfer.weight", "1"},
                             {"transfer.keys", "uniform(4)"},
                             {"transfer.keys_per_attempt", "2"}};
  sample.r.marks = {{.at_s = 1, .for_s = 2, .kind = "kill_master", .text = ""}};
  json all{{"agents", WITH_AGENTS},
           {"jobs", workloads::shipped_jobs()},
           {"metrics", metric_list(metrics::of_result(sample.r))},
           {"result_metrics", metric_list(metrics::sample_result_families())}};
  for (const auto& key : config::job_keys()) {
    all["keys"].push_back({{"name", key.name},
                           {"default", key.fallback},
                           {"values", key.allowed},
                           {"help", key.help}});
  }
  for (const auto& topology : local::topologies()) {
    all["topologies"].push_back({{"name", topology.name}, {"help", topology.summary}});
  }
  for (const auto& scenario : workloads::fault_catalogue()) {
    all["scenarios"].push_back(
        {{"name", scenario.name}, {"locks", scenario.locks}, {"topologies", scenario.topologies}});
  }
  for (const char* name : {"mysql", "postgres"}) {
    for (const session_override& each : local::rules_of(name).overrides) {
      all["overrides"][name].push_back({{"name", each.name},
                                        {"value", each.value},
                                        {"locks", each.locks},
                                        {"reason", each.reason}});
    }
  }
  const cli::catalogue known;
  for (const auto& workload : known.workloads()) {
    all["workloads"].push_back({{"name", workload.name}, {"help", workload.summary}});
  }
  for (const auto& lock : known.locks()) all["readers"][std::string(lock.name)] = lock.readers;
  return all;
}

}  // namespace
}  // namespace lockmark

int main() {
  try {
    std::cout << lockmark::declarations() << '\n';
    return 0;
  } catch (const std::exception& error) {
    std::cerr << "reference_dump: " << error.what() << '\n';
    return 1;
  }
}
