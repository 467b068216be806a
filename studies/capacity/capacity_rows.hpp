// The combinations of target and lock that `lockmark capacity` studies.
#pragma once

#include <string>
#include <vector>

#include "runner/jobs/catalogue.hpp"
#include "runner/jobs/jobs.hpp"
#include "runner/servers/resolved_target.hpp"
#include "studies/capacity/capacity_options.hpp"
#include "studies/capacity/measure/study.hpp"

namespace lockmark::cli {

struct capacity_row {
  std::string target;  // may contain a password
  std::string label;   // unique among the rows, and safe to show
  named_job job;
};

// One row for each lock and client that runs on each target. A target on which none of them runs
// gets its usual lock. Rows with the same target are adjacent. Throws usage_error.
std::vector<capacity_row> capacity_rows(const catalogue& known, const capacity_options& g);

// What is known about a row before its servers start. For a trace, this also sets the period that
// the job replays. Throws usage_error.
capacity::findings prepare_row(const catalogue& known, const capacity::settings& s,
                               capacity_row& row);

// Chooses the lock if the job has none, and describes it. Throws usage_error.
capacity::subject subject_of(const catalogue& known, const resolved_target& where, named_job& job);

}  // namespace lockmark::cli
