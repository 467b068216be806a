// Makes the runs of `lockmark capacity` on one target, and returns the observations.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "runner/runner.hpp"
#include "studies/capacity/search/objective.hpp"
#include "studies/capacity/search/observation.hpp"
#include "studies/capacity/search/probed.hpp"

namespace lockmark::cli {

// The study cannot continue, and its results so far are final: Ctrl-C, or two holders at once.
struct study_ended : std::runtime_error {
  int status;
  study_ended(const std::string& why, int exit_status)
      : std::runtime_error(why), status(exit_status) {}
};

// A client that hangs or leaks keys sustains no rate, so the searches so far are void.
struct client_broken : study_ended {
  explicit client_broken(const std::string& why) : study_ended(why, 3) {}
};

class capacity_runs {
 public:
  capacity_runs(runner& runs, resolved_target& where, std::string scenario,
                std::vector<capacity::objective> objectives)
      : runner_(runs),
        where_(where),
        scenario_(std::move(scenario)),
        objectives_(std::move(objectives)) {}

  // Throws study_ended, usage_error, no_server.
  capacity::observation make(const config::job& job, const std::string& title, run::pacer* pacer);
  // Prints a line for the step of the search that has just ended.
  void show_step(const capacity::probed& step);

  const std::vector<report::recorded_run>& made() const { return made_; }

 private:
  runner& runner_;
  resolved_target& where_;
  std::string scenario_;
  std::vector<capacity::objective> objectives_;
  std::vector<report::recorded_run> made_;
};

// A run's observation for these objectives.
capacity::observation observe(const run::result& r, const std::string& folder,
                              const std::vector<capacity::objective>& objectives);

}  // namespace lockmark::cli
