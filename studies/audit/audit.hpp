// An audit from start to end: calibration, the list of cases, and the order in which they run.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "harness/api/server_admin.hpp"
#include "studies/audit/catalogue.hpp"

namespace lockmark::audit {

struct audit_progress {
  std::size_t done = 0;
  std::size_t all = 0;
  std::optional<duration> left{};  // an estimate, once enough cases have finished
};

struct audit_plan {
  std::vector<std::string> only{};  // globs of case ids; empty selects all cases
  bool lists_only = false;          // the cases are found, but not run
  std::uint32_t lanes = 12;
  std::uint64_t seed = 1;  // of the generated sequences
  duration budget{};       // more sequences are generated until the audit has taken this long
  const std::atomic<int>* interrupts = nullptr;
  // Marks the run as in progress on a user's server. May be empty.
  std::function<std::unique_ptr<server_admin>(loop&, const std::string& run_id)> make_admin{};
  // Reads the server's limits for an external client; see housekeeping/limits.hpp. May be empty.
  std::function<std::unique_ptr<driver>()> make_stand_in{};
  std::function<void(const audit_progress&)> on_progress{};
  // If it returns true for a confirmed failure, no further case starts. May be empty.
  std::function<bool(const case_result&)> ends_audit{};
};

// Fills in the fields of the result that describe the lock and the cases. Throws no_server if no
// client can be started or an adapter fails without a fault, and usage_error if the plan selects no
// case, the target is not one writable cluster, or the server has no room for the audit.
audit_result run_audit(const subject& s, const audit_plan& plan);

// Every case that can be known without a server. Explored faults appear as PHASE.FAULT.N.
std::vector<audit_case> all_cases(const subject& s);

// One attempt on a run of its own, for tests. A lock in this process runs in simulated time. Data
// that is left on the server afterwards is a failure.
attempt attempt_once(const subject& s, const audit_case& which);

}  // namespace lockmark::audit
