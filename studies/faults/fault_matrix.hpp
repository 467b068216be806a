// Locks by fault scenarios: safe or violated, in how many of how many runs, and the recovery time.
//
// Reads the faults in run.json and sums over the repetitions; computes nothing else.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "harness/output/output.hpp"
#include "harness/output/provenance.hpp"
#include "harness/output/rows/read.hpp"
#include "harness/output/sheet/sheet.hpp"

namespace lockmark::report {

// One lock on one topology in one scenario, over its repetitions.
struct fault_cell {
  std::string scenario;
  std::string lock;  // with its options: "NAME [release=del]"
  std::string name;  // the same for people, with the name of an external client
  std::string client_file;
  bool is_external = false;
  std::string reimplemented;  // the lock without its options, if it imitates a library
  std::string topology;
  provenance origin;
  std::uint64_t runs = 0;
  std::uint64_t violated = 0;        // runs with a violation of any kind
  std::uint64_t incomplete = 0;      // runs that ended early or fell short of the job
  std::uint64_t untested = 0;        // runs in which no client was granted or refused the lock
  std::uint64_t safe = 0;            // runs that were finished, and tested it, and found nothing
  std::uint64_t violations = 0;      // total over all runs
  std::uint64_t among_others = 0;    // of these, not involving the hold that a fault hit
  std::uint64_t stale_accesses = 0;  // by the guard: accesses that a fence would have refused
  bool fenced = false;               // the lock has fencing tokens for that
  // The slowest of each run; nothing if no grant followed.
  std::vector<std::optional<std::int64_t>> recoveries_ns;
  bool has_upper_bounds = false;    // among recoveries_ns
  std::int64_t unrecovered_ns = 0;  // the longest that a run without a recovery waited for it
  std::string predicted;            // the recovery time, such as "1.5 s"; empty: none
  std::string predicted_why;        // "the rest of the lease of 2 s"
  std::uint64_t agreeing = 0;       // of recoveries_ns, those that agree with it
  // Of recoveries_ns, those that would have come after the end of their run; the rest disagree.
  std::uint64_t not_observed = 0;
  std::uint64_t stale_tokens = 0;    // of the violations, those that only concern token order
  std::uint64_t stuck = 0;           // runs
  std::uint64_t stuck_expected = 0;  // runs in which that is the lock's documented behavior
  std::uint64_t lost_updates = 0;    // of the guarded resource, or of an optimistic lock
  verdicts::ledger obligations;
  std::vector<std::string> reasons;  // why runs were stuck, incomplete or INVALID, each once
  bool has_invalid_timings = false;
  bool overlapped_paused_holder = false;
  sheet_timeline holders;  // of one run that shows an overlap, or else the fault; may be empty
};

// In the order of the runs. Throws usage_error if a run.json is incomplete.
std::vector<fault_cell> fault_cells(const std::vector<recorded_run>& runs);

tone shade_of(const fault_cell& c);

// The longest recovery, a lower bound if the load ended first, or "never" for a stuck lock. Empty
// without a fault.
std::string recovery_text(const fault_cell& c);

// "safe in 1 of 1 run; next grant 1.5 s after the fault", "violated in 2 of 3 runs; not granted
// again": for people, with the longest recovery.
std::string verdict_text(const fault_cell& cell);

// The result of `lockmark faults`. Markdown and HTML have one matrix per backend, and a table per
// scenario that compares the predicted and the measured recovery. The full text has a paragraph per
// scenario and lock. JSON, CSV and JUnit have one entry per cell. `skipped` says which scenarios
// were not run and why. Throws usage_error if a run.json is incomplete.
output faults_output(const std::vector<recorded_run>& runs,
                     const std::vector<std::string>& skipped);

// The conclusion, which names the worst result and counts the others, the timeline of the worst
// result that has one, and the summary's list of results.
void add_fault_summary(const std::vector<fault_cell>& cells, sheet& to);

}  // namespace lockmark::report
