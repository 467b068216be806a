// The rows and runs of a table. `lockmark table` fills a record while it measures and `lockmark
// report` reads one from a folder, so both print the same result.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "harness/job/job.hpp"
#include "harness/output/junit/junit.hpp"
#include "harness/output/output.hpp"
#include "studies/table/comparison/comparison.hpp"

namespace lockmark::cli {

// Each row of `--preset topologies` has at least this many samples, if its time allows.
inline constexpr std::uint64_t preset_samples = 10'000;

struct recorded_row {
  std::string lock_name;  // with the options that make it a separate row, or the client
  std::string lock;
  std::string client_file;
  report::lock_implementation implementation;
  std::string safety_class;
  std::string scenario;
  std::string target;  // the name shown as the topology
  std::string sweep_value;
  std::string failure{};                               // why it could not be measured
  verdicts::kind refutes = verdicts::kind::completed;  // if there is a failure
  std::map<std::uint64_t, report::row> runs{};         // by repetition
  std::vector<report::test_case> cases{};
  std::map<std::uint64_t, report::row> trials{};  // of the search for the peak, by their clients

  // "redis/lua contended at 5ms on redis"
  std::string name() const;
  void add(std::uint64_t repetition, const report::recorded_run& run);
  std::string trial_name(std::uint64_t clients) const;
  const report::row& add_trial(const report::recorded_run& run);
  // Whether the table shows the row.
  bool has_result() const;
};

struct table_record {
  report::layout shape = report::layout::overview;
  std::uint64_t repeats = 1;
  bool fastest_first = true;
  bool full = false;
  std::string sweep_key{};
  std::vector<std::string> sweep_values{};
  std::vector<std::pair<std::string, config::job>> scenarios{};  // by title
  std::deque<recorded_row> rows{};

  // The medians of a row's runs, or its reasons for having none.
  report::row merged(const recorded_row& of) const;
  // One for each row that has a run or a failure, in the same order.
  std::vector<report::row> checked_rows() const;
  report::comparison comparison() const;
  // Has one JUnit case for each row: that of its worst run, or of its failure.
  report::output output(language in, bool wide) const;
};

// Records the evidence that the values of a sweep lack, so that such a value cannot pass.
//
// Gives every lock a row for each value. A row is UNDECIDED until all its runs have been made, and
// INVALID if none of them is valid. A table without a sweep stays unchanged. The result is for
// output only, and must not be saved in the index.
table_record with_sweep_gaps(table_record table);

}  // namespace lockmark::cli
