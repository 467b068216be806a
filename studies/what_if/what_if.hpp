// `run --what-if`: changes one thing at a time, and measures again.
#pragma once

#include "runner/runner.hpp"

namespace lockmark::what_if {

inline constexpr duration usual_budget = std::chrono::minutes{1};

struct request {
  std::string target;
  duration budget = usual_budget;
  bool is_quiet = false;
};

// Makes the short runs for a run that has ended, and adds their results to its run.json and to
// `done`. A short run in which the lock fails is kept in the run's folder, and fails the run.
void experiment(cli::runner& runs, const cli::planned_run& plan, const request& asked,
                cli::executed& done);

}  // namespace lockmark::what_if
