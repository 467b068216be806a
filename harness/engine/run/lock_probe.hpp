// Before the load, two clients check that the lock is a lock: A holds a key, B is refused, A
// releases, and B gets it. See "Lock probe" in docs/design/measurement.md.
#pragma once

#include <optional>
#include <utility>

#include "harness/engine/run/run_job.hpp"

namespace lockmark::run {

// What the runs of one command know about one lock, client build and target.
struct probe_record {
  std::optional<probe_finding> finding;
  bool is_final = false;  // an inconclusive probe is repeated once

  void add(probe_finding found) {
    is_final = found.state != probe_state::inconclusive || finding.has_value();
    finding = std::move(found);
  }
};

// The probe ends within this time, plus the time that an external client needs to start.
inline constexpr duration lock_probe_within = std::chrono::seconds{60};

// Uses the last key of a prepared driver, and closes its sessions. `server` is the result of
// prepare(). An error or an interrupt makes the finding inconclusive, but if a built-in driver
// throws while it takes or frees the key, so does the task. `s` must outlive the task.
task<probe_finding> probe_lock(loop& l, const setup& s, description server);

// Ends a run before its load. REQUIRES: r.probe has failed.
void fail_for_probe(result& r);

}  // namespace lockmark::run
