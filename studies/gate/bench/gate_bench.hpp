// Takes the pairs of a session of the gate: starts servers, runs both sides in turn, and reads the
// stored runs.
#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "harness/output/limits/threshold.hpp"
#include "runner/jobs/job_template.hpp"
#include "runner/runner.hpp"
#include "studies/gate/bench/gate_progress.hpp"
#include "studies/gate/bench/gate_run.hpp"
#include "studies/gate/bench/gate_side.hpp"
#include "studies/gate/bench/stored_baseline.hpp"
#include "studies/gate/evidence/block_log.hpp"
#include "studies/gate/evidence/candidate_checks.hpp"
#include "studies/gate/evidence/metrics.hpp"
#include "studies/gate/evidence/slow_candidate.hpp"
#include "studies/gate/report/outcome.hpp"

namespace lockmark::cli {

struct gate_plan {
  job_template job;
  std::string job_argument{};  // as the user wrote it
  gate_side baseline{};
  gate_side candidate{};
  bool in_process = false;                    // otherwise each side has its own process
  std::vector<std::string> agents{};          // arguments by which each run gathers its own
  std::vector<stored_run> stored{};           // instead of the baseline
  std::vector<gate::metric> metrics{};        // empty: all that the runs have
  std::vector<std::string> left_out{};        // of those
  std::map<std::string, double> tolerated{};  // by metric
  std::vector<gate::threshold> limits{};
  std::uint64_t seed = 0;  // of the order of the sides, and of the load
  bool has_short_blocks = false;
  bool is_quick = false;
  std::optional<config::job> resumed_job{};  // of one side, as the folder of --resume has it
  bool may_cut_blocks = true;  // of a slow candidate; false if the user has set stop.at_most
};

class gate_bench {
 public:
  // Checks both sides and the stored runs. Starts nothing. Throws usage_error and config_error.
  gate_bench(gate_plan plan, runner& runs);

  // Throws run_failure, usage_error and local::start_error, but only before the first pair ends.
  gate::outcome measure();
  // What ended the session after that.
  const std::optional<std::string>& error() const { return error_; }

 private:
  struct used_side {
    gate_side what;
    named_job job;
    resolved_target* where = nullptr;
    std::unique_ptr<side_process> process{};
    std::string binary_fingerprint{};
    std::optional<gate::side_identity> identity{};  // of its first block
  };

  used_side checked_side(const gate_side& side);
  void start(used_side& side);
  planned_run plan_block(const used_side& side, std::size_t pair, std::uint64_t attempt) const;
  bool can_replay(std::size_t pair);
  void restart_if_round_ended();
  void take_pair();
  bool has_errors_of_its_own() const;
  void check_candidate_alone();
  void take_run();
  std::string place_text(std::size_t pair) const;
  report::recorded_run run(const used_side& side, std::uint64_t attempt);
  bool is_overwhelmed(const report::recorded_run& run, const used_side& side) const;
  bool is_swamped(const report::recorded_run& run, const used_side& side) const;
  bool is_invalid(const report::recorded_run& run, const used_side& side) const;
  void drop_missing_metrics(const report::recorded_run& run);
  std::string flaw_of(const report::recorded_run& run, const used_side& side) const;
  bool may_be_far_slower() const;
  report::recorded_run run_candidate(std::uint64_t attempt);
  std::optional<report::recorded_run> valid_run(used_side& side);
  bool fails_by_hangs(const report::recorded_run& hung);
  bool ends_session(const report::recorded_run& run, used_side& side);
  void end_pair(const report::recorded_run& candidate);
  void show_progress(std::size_t pair);
  void tell(const std::vector<double>& baseline, const std::vector<double>& candidate);
  gate::outcome conclude(double took_s) const;

  // gate_bench_setup.cpp: what is compared.
  std::vector<gate::metric> candidates_for_comparison() const;
  void choose_metrics(const report::recorded_run& baseline, const report::recorded_run& candidate);
  void begin_session(const report::recorded_run& baseline, const report::recorded_run& candidate);
  void begin_with_stored(const report::recorded_run& candidate);
  gate::pairing pairing() const;
  gate::block block_of(const report::recorded_run& run, const used_side& side) const;
  static gate::side_identity identity_of(const report::recorded_run& run, const used_side& side);
  void add_identities(gate::outcome& o) const;

  gate_plan plan_;
  runner& runner_;
  std::uint64_t hangs_in_a_row_ = 0;  // among the attempts at the current block
  bool replays_ = false;              // the current pair comes from the folder of --resume
  used_side baseline_;
  used_side candidate_;
  bool elsewhere_ = false;  // the stored runs are from another machine
  std::string order_;
  std::optional<gate::session> session_;
  std::vector<gate::metric> metrics_;
  bool candidate_failed_ = false;          // spoiled_ is the fault of its lock: a regression
  bool baseline_failed_ = false;           // its lock did
  std::uint64_t unpaired_violations_ = 0;  // of the run that ended the session
  std::optional<std::string> spoiled_;
  std::optional<std::string> error_;
  verdicts::kind error_refutes_ = verdicts::kind::completed;
  gate::candidate_checks checks_;
  std::vector<double> stored_medians_;  // by metric
  gate::baseline_pace baseline_pace_;
  gate::block_log log_;
  gate_progress progress_;
  time_point began_{};
  std::vector<std::string> notes_;
  gate::outcome outcome_;
};

}  // namespace lockmark::cli
