// The options that export a command's runs and results to Prometheus, and the export itself.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "harness/output/metrics/exporter.hpp"
#include "harness/output/metrics/results.hpp"
#include "harness/output/output.hpp"
#include "harness/output/rows/read.hpp"
#include "runner/jobs/options.hpp"

namespace lockmark::cli {

// For a command whose runs are parts of one conclusion, and form no rows.
struct conclusion_export {
  metrics::conclusion_writer write = nullptr;
  nlohmann::ordered_json after_error{};  // the document to export if the command fails; or null
};

// Does nothing unless the options ask for an endpoint or a Pushgateway.
class prometheus_export {
 public:
  // `given` must outlive the object. `arguments` are those of the program.
  prometheus_export(const watching& given, std::string command, const std::string& target,
                    const std::vector<std::string>& arguments);
  prometheus_export(const prometheus_export&) = delete;
  prometheus_export& operator=(const prometheus_export&) = delete;

  // Opens the endpoint and prints its address, unless that has been done. The functions that add
  // results call it too. Throws usage_error.
  void start();
  // For the metrics of the current run. May be null.
  metrics::exporter* exporter() const { return exporter_.get(); }

  // `measured` is null unless this process made the run.
  void add_run(const std::string& row, std::uint64_t repetition, const report::recorded_run& run,
               const run::result* measured = nullptr);
  // For a row whose runs do not show that it is a bound. Holds until its next run.
  void mark_as_bound(const std::string& row);
  void add_unmeasured(const std::string& row, const std::string& scenario, const std::string& why,
                      verdicts::kind of);
  void show_verdict(verdicts::verdict v);
  void show_conclusion(const report::output& so_far);

  // Call it before start().
  void set_conclusion_export(conclusion_export how) { conclusion_ = std::move(how); }
  void show_error();

  // Waits for a last scrape. `is_complete` is false if the command ended with an error.
  void finish(bool is_complete);

 private:
  void export_results();

  const watching& given_;
  std::string command_;
  bool names_target_;  // the ports of local servers change, so their rows name the topology
  std::string listen_option_ = "--metrics";
  conclusion_export conclusion_;
  bool is_started_ = false;
  bool has_results_ = false;
  std::unique_ptr<metrics::exporter> exporter_;
  std::unique_ptr<metrics::command_results> results_;
};

}  // namespace lockmark::cli
