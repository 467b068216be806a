#include "studies/gate/bench/stored_baseline.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <iterator>

#include "harness/base/errors.hpp"
#include "harness/base/input_file.hpp"
#include "harness/base/lists.hpp"
#include "harness/output/rows/row.hpp"
#include "runner/jobs/job_difference.hpp"
#include "studies/gate/evidence/metrics.hpp"
#include "studies/gate/report/outcome.hpp"

namespace lockmark::cli {
namespace {

// A session can contain runs that host noise made INVALID. They are left out.
std::vector<stored_run> candidate_runs_in(const std::filesystem::path& folder) {
  const auto file = folder / "gate.json";
  const gate::outcome saved =
      gate::read_outcome(read_input_file(file, max_result_bytes), file.string());
  std::vector<stored_run> runs;
  for (const gate::run_pair& pair : saved.runs) {
    if (pair.candidate.empty()) continue;
    report::recorded_run run = report::read_run(folder / pair.candidate);
    if (report::row_of(run).valid) runs.push_back({std::move(run), folder / pair.candidate});
  }
  if (runs.empty()) throw usage_error("--against: {} lists no valid candidate runs", file.string());
  return runs;
}

void check_stored_run(const report::recorded_run& run, const config::job& job) {
  const report::row summary = report::row_of(run);
  if (!summary.complete) {
    throw usage_error("--against: run {} is incomplete", run.name);
  }
  if (!summary.valid) {
    throw usage_error("--against: run {} is INVALID: {}", run.name, gate::reasons_of(run));
  }
  if (const std::string difference = other_job(run, job); !difference.empty()) {
    throw usage_error("--against: run {} used a different job: {}", run.name, difference);
  }
}

}  // namespace

std::vector<stored_run> read_stored_baseline(const std::vector<std::string>& paths) {
  std::vector<stored_run> runs;
  for (const std::string& path : paths) {
    if (std::filesystem::exists(std::filesystem::path(path) / "gate.json")) {
      std::ranges::move(candidate_runs_in(path), std::back_inserter(runs));
    } else {
      const std::filesystem::path given = path;
      runs.push_back({report::read_run(given),
                      std::filesystem::is_directory(given) ? given : given.parent_path()});
    }
  }
  // The blocks of one process count as one run, if that leaves enough runs.
  const auto process_of = [](const stored_run& one) { return one.run.run.id; };
  const std::size_t processes = distinct(runs, process_of).size();
  const std::size_t count = processes >= gate::least_stored ? processes : runs.size();
  if (count > gate::most_ranked) {
    throw usage_error("--against: at most {} stored runs are allowed, but {} were given",
                      gate::most_ranked, count);
  }
  return runs;
}

void check_stored_baseline(const std::vector<stored_run>& runs, const config::job& job) {
  for (const stored_run& one : runs) check_stored_run(one.run, job);
}

config::job job_of_stored_run(const report::recorded_run& run) {
  return config::parse_job(run.provenance.job, fmt::format("job of run {}", run.name));
}

}  // namespace lockmark::cli
