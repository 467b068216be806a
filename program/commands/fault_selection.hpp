// Chooses the runs of `lockmark faults`, and explains which scenarios a client skips.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "program/runner/catalogue.hpp"
#include "program/runner/trial.hpp"

namespace lockmark::cli {

struct fault_request {
  std::vector<std::string> scenarios;  // names and globs
  std::string locks = "*";
  std::string topologies = "*";
  std::uint64_t repeat = 1;
  std::vector<std::string> set;
};

struct fault_selection {
  std::vector<trial> trials;
  std::vector<std::string> skipped;  // for external clients: "LOCK: SCENARIO, SCENARIO: reason"
};

// External clients take part only if `locks` is not "*". The user's adapter is started once for
// each kind of server, to learn its features. Throws usage_error and no_server.
fault_selection select_faults(const catalogue& known, const fault_request& wanted);

}  // namespace lockmark::cli
