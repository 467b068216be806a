// --fail and --require: absolute limits on a run, for `run` and `gate`.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "harness/gate/threshold.hpp"
#include "program/runner/execute.hpp"

namespace lockmark::cli {

struct limit_texts {
  std::vector<std::string> fail;     // what must not be
  std::vector<std::string> require;  // what must be
};

// Throws usage_error that begins with the option.
std::vector<gate::threshold> read_limits(const limit_texts& texts);

struct limit_verdict {
  // `unchanged`: the exit status of the run stands.
  enum class outcome : std::uint8_t { unchanged, passed_despite_noise, failed, undecided };
  outcome is = outcome::unchanged;
  std::string text;  // the reason, unless the outcome is `unchanged`
};

// Throws usage_error if a metric was not measured.
limit_verdict judge_limits(const std::vector<gate::threshold>& limits, const executed& done);

// Whether the limit would also have been met without the noise of the host. Noise adds latency and
// costs throughput, so it cannot have helped to meet a limit on how bad a metric may be.
bool is_met_despite_noise(const gate::threshold& limit, const report::recorded_run& run);

// Returns, once a second, whether a limit is certain to be broken; empty without limits.
std::function<bool(const run::live_view&)> watch_limits(std::vector<gate::threshold> limits);

}  // namespace lockmark::cli
