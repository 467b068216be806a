// Lets the runs of one command share the findings of the lock probe.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "harness/engine/run/lock_probe.hpp"
#include "harness/output/rows/read.hpp"
#include "runner/servers/resolved_target.hpp"

namespace lockmark::cli {

class probe_memory {
 public:
  // The record of the setup's lock and client code with these options on this target. It lives as
  // long as this object. In a side of a gate, it starts with the finding that the gate passed on.
  run::probe_record& record_of(const run::setup& s, const option_values& options,
                               const resolved_target& where);

 private:
  std::map<std::vector<std::string>, run::probe_record> records_;
};

// The finding in a run folder. A run of an older lockmark has none.
std::optional<run::probe_finding> probe_of(const report::recorded_run& run);

// "NAME=VALUE" for the environment of a `lockmark run` process that need not probe again.
std::string probe_variable(const run::probe_finding& found);

}  // namespace lockmark::cli
