// Chooses the runs of a comparison table, and saves the table as it grows.
//
// Every row is measured several times. Each round measures all rows once, in a different order, so
// that a change in the machine's speed affects all of them.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "runner/runner.hpp"
#include "studies/table/table_lines.hpp"
#include "studies/table/table_record.hpp"

namespace lockmark::cli {

class table_maker {
 public:
  table_maker(const context& c, const table_options& g, runner& runs)
      : context_(c), given_(g), runner_(runs), progress_(runs.use_progress_bar()) {}

  // Returns the exit status. Throws usage_error and config_error.
  int make();

 private:
  struct active_row {
    table_line of;
    recorded_row* record = nullptr;
    resolved_target* where = nullptr;  // null if the servers did not start
    const named_target* target = nullptr;
    std::uint64_t rounds_done = 0;
    std::uint64_t clients = 0;  // that the search for the peak chose, or a resumed run had
  };

  std::vector<table_line> lines(const named_target& t, std::string_view form) const;
  void plan();
  void check_rows();
  active_row& add_row(const named_target& t, const table_line& l, resolved_target* where);
  std::vector<active_row*> start_servers(const named_target& t);
  void measure_all();
  void measure_group(std::span<const named_target> group);
  // Returns false if the run was resumed or skipped.
  bool measure(active_row& row, std::uint64_t repetition);
  executed run_on_warm_servers(const active_row& row, const planned_run& plan);
  bool searches_peak(const active_row& row, const config::job& job) const;
  planned_run trial_plan(const active_row& row, const config::job& usual,
                         std::uint64_t clients) const;
  void export_trial(const active_row& row, const report::recorded_run& trial);
  void resume_trials(active_row& row, const config::job& usual);
  // Sets the row's clients. Returns a trial that ended early, which then counts as the row's run.
  std::optional<executed> search_peak(active_row& row, const config::job& usual);
  std::optional<report::recorded_run> resumed(const active_row& row, planned_run plan);
  std::optional<double> capacity_of(const active_row& row) const;
  std::vector<std::string> time_limit() const;
  void log_if_done(const active_row& row);
  void fail(active_row& row, const std::string& why, verdicts::kind of = verdicts::kind::completed);
  void save(bool has_ended);
  int finish();

  const context& context_;
  const table_options& given_;
  runner& runner_;
  series_progress& progress_;
  std::vector<gate::threshold> limits_;  // of every run
  std::vector<named_target> targets_;
  inject::fault_needs needs_;  // of all scenarios, which share their servers
  std::set<const named_target*> warmed_;
  table_record table_;
  std::deque<active_row> rows_;
  time_point began_ = runner_.now();
  std::uint64_t runs_begun_ = 0;
  std::uint64_t runs_in_all_ = 0;  // as far as target names tell
};

// Returns the exit status. Throws usage_error.
int run_table(const context& c, table_options& g);

}  // namespace lockmark::cli
