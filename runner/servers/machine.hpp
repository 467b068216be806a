// The time, the servers and the processes that a command uses. tests/simulation replaces them.
#pragma once

#include <string>

#include "harness/base/time/clock.hpp"

namespace lockmark::run {
struct result;
struct setup;
}  // namespace lockmark::run

namespace lockmark::faults {
struct fault_needs;
}

namespace lockmark::cli {

struct resolved_target;

class machine {
 public:
  virtual ~machine() = default;

  virtual time_point now() const = 0;
  virtual std::string next_run_id() = 0;
  // As resolve_target().
  virtual resolved_target reach(const std::string& target, const faults::fault_needs& needs) = 0;
  // As run_job().
  virtual run::result measure(const run::setup& s) = 0;
  // If false, measure() provides the participants and the faults, and a gate runs in one process.
  virtual bool starts_processes() const = 0;
};

machine& this_machine();

}  // namespace lockmark::cli
