// Says how a candidate that did not pass differs from its baseline: which part of the wait grew,
// and which commands were added. It explains a verdict and never decides one.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "harness/output/rows/read.hpp"

namespace lockmark::gate {

class side_changes {
 public:
  void see_baseline(const report::recorded_run& run) { baseline_.see(run); }
  void see_candidate(const report::recorded_run& run) { candidate_.see(run); }

  // Clauses for people. They compare the medians of the two sides' runs.
  std::vector<std::string> texts() const;
  std::vector<std::string> timing_texts() const;  // those of them that compare times

 private:
  // By name, the value of each run that has one.
  using series = std::map<std::string, std::vector<double>>;

  struct side {
    series wait_ns;
    std::vector<double> release_ns;
    series commands;  // for each grant
    std::size_t runs_with_commands = 0;

    void see(const report::recorded_run& run);
    double usual_commands(const std::string& name) const;
  };

  std::string grown_part() const;
  std::string slower_release() const;
  std::string added_commands() const;

  side baseline_;
  side candidate_;
};

}  // namespace lockmark::gate
