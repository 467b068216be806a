// The obligations of one run, and what its run.json shows about each of them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "harness/analysis/stored/run_record.hpp"
#include "harness/analysis/verdict/ledger.hpp"

namespace lockmark::verdicts {

// What a run has to show, before anything is known. `limits` are like "--require p99<20ms".
ledger plan_of_run(const std::vector<std::string>& limits);

ledger ledger_of_run(const stored::run_record& run);
// Whether it comes from the saved conclusion, because the evidence of the run does not show it.
bool is_kept_with_run(const obligation& o);

// Such a client finishes few attempts or none, so it barely lowers the success rate.
bool has_shut_out_client(const stored::run_record& run);

// Whether the TPS could be notably higher with a faster load generator on a quiet machine.
bool machine_may_limit_rate(const stored::run_record& run);

// The share of a constant rate that the lock granted within the window, if the successes rest on
// attempts that queued beyond it. A longer run then has a lower success rate or a higher latency.
std::optional<double> share_granted_as_queue_grew(const stored::run_record& run);

// Sets the `conclusion` of a run, and withdraws `verdict.held` and `verdict.valid` if the run
// has not earned them. `limits` has one obligation for each limit, with the limit as its subject.
void add_conclusion(stored::run_record& run, const ledger& limits);

// The obligations that `lockmark faults` keeps. A fault is expected to spoil timings and to cause
// errors. It may also end its run, which leaves the scenario undecided.
ledger under_faults(const ledger& of_run);

}  // namespace lockmark::verdicts
