// Chooses the runs of `lockmark faults`, and explains which scenarios a client skips.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "runner/jobs/catalogue.hpp"
#include "runner/jobs/limits.hpp"
#include "runner/jobs/options.hpp"
#include "runner/runner.hpp"

namespace lockmark::cli {

struct fault_request : command_options {
  std::vector<std::string> scenarios;  // names, globs and jobs with faults
  std::string topologies = "*";
  std::uint64_t repeat = 1;
  limit_texts limits;
};

struct fault_trial {
  planned_run plan;
  std::string target;
  std::string query;  // added to the target's URL, such as "writers=all"
  std::string label;  // replaces the topology's name if several targets share it
};

struct fault_selection {
  std::vector<fault_trial> trials;
  std::vector<std::string> skipped;  // "LOCK OR TARGET: SCENARIO, SCENARIO: reason"
};

// The targets that --on or --topologies select. Empty if neither was given.
std::vector<std::string> chosen_fault_targets(const fault_request& wanted);

// External clients take part only if --locks or --client names them. The user's adapter is started
// once for each kind of server, to learn its features. Scenarios that act on a server run only on
// `local:` targets. Throws usage_error and no_server.
fault_selection select_faults(const catalogue& known, const fault_request& wanted);

}  // namespace lockmark::cli
