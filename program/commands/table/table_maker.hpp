// Makes the comparison table: starts the servers, measures the rows in turns, and writes what it
// has after every run.
//
// Every row is measured several times, and all rows of a round, in an order of its own, before any
// is measured again: what changes on the machine meanwhile meets them all.
#pragma once

#include <cstdint>
#include <deque>
#include <filesystem>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "harness/report/junit.hpp"
#include "harness/report/row.hpp"
#include "program/commands/table/table_lines.hpp"
#include "program/commands/table/table_progress.hpp"
#include "program/console/output_file.hpp"
#include "program/runner/commands.hpp"
#include "program/runner/execute.hpp"

namespace lockmark::cli {

struct table_place {
  named_target what;
  resolved_target where;
};

// A row in the making.
struct table_row {
  const named_target* target = nullptr;
  table_line of;
  std::uint64_t rounds_done = 0;
  std::map<std::uint64_t, report::row> runs;  // by repetition
  std::vector<report::test_case> cases;       // of all of them, or of a failure
  std::string failure{};  // why it could not be measured; it is then not tried again

  std::string lock_name() const {
    return fmt::format("{}{}{}", of.lock->name, of.option.empty() ? "" : " ", of.option);
  }
  std::string name() const {
    return fmt::format("{} {}{} on {}", lock_name(), of.title(),
                       of.point == nullptr ? "" : " at " + of.point->value, target->name);
  }
};

class table_maker {
 public:
  // `exporter` (or null) shows the rows while they are measured; `from` (or null) carries their
  // load.
  table_maker(const context& c, const table_options& g, metrics::exporter* exporter,
              agent_group* from)
      : context_(c),
        given_(g),
        exporter_(exporter),
        from_(from),
        out_(std::filesystem::path(g.out)),
        junit_("--junit", g.junit),
        progress_(g.quiet) {}

  int make();
  // Throws if a job is invalid, and records that in the JUnit file. Starts nothing.
  void check_jobs();
  // Writes the error that ended the table early to the JUnit file.
  void tell_why_not(const char* why);

 private:
  std::vector<table_line> lines(const named_target& t, std::string_view form) const;
  inject::fault_needs needs_of_all() const;
  std::optional<double> capacity_of(const table_row& row) const;
  void measure_group(std::span<const named_target> group);
  void measure(table_place& at, table_row& row, std::uint64_t repetition);
  bool is_known(table_row& row, std::uint64_t repetition);
  void keep(table_row& row, std::uint64_t repetition, const report::recorded_run& run);
  void resume();
  std::vector<report::row> rows() const;
  std::vector<report::test_case> cases() const;
  std::optional<resolved_target> start_servers(const named_target& t);
  std::vector<std::string> time_limit() const;
  void log_if_done(const table_row& row);
  report::row merged_row(const table_row& s) const;
  void fail(table_row& row, const std::string& why);
  void remember(int status);
  void save();

  const context& context_;
  const table_options& given_;
  metrics::exporter* exporter_;
  agent_group* from_;
  std::filesystem::path out_;
  output_file junit_;
  table_progress progress_;
  std::vector<named_target> targets_;
  std::deque<table_row> subjects_;
  nlohmann::json index_;  // of the runs in `out_`: what --resume needs to know
  int status_ = 0;
  report::comparison result_;
  time_point began_ = real_clock{}.now();
  std::uint64_t runs_begun_ = 0;
  std::uint64_t runs_in_all_ = 0;  // as far as target names tell
};

}  // namespace lockmark::cli
