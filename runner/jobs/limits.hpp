// --fail and --require: absolute limits on a run, for `run` and `gate`.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "harness/analysis/result.hpp"
#include "harness/output/limits/threshold.hpp"
#include "harness/output/rows/read.hpp"

namespace lockmark::cli {

struct limit_texts {
  std::vector<std::string> fail;     // what must not be
  std::vector<std::string> require;  // what must be
};

// Throws usage_error that begins with the option.
std::vector<gate::threshold> read_limits(const limit_texts& texts);

// Throws usage_error if a limit names an operation that the job does not have.
void check_limit_operations(const std::vector<gate::threshold>& limits, const config::job& job);

// Judges the limits. Returns `run`, the record of `r`, with them and the verdict that follows.
// `ended_early`: the run was stopped because it seemed unable to meet a limit.
stored::run_record judge_limits(const std::vector<gate::threshold>& limits, const run::result& r,
                  bool ended_early, const report::recorded_run& run);

// Returns, once a second, whether a limit is certain to be broken; empty without limits.
std::function<bool(const run::live_view&)> watch_limits(std::vector<gate::threshold> limits);

}  // namespace lockmark::cli
