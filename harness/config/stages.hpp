// The job key `load.stages`. As in k6, each stage changes the rate linearly from the previous rate
// to its target. A stage with a duration of 0s is a step.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "harness/time/clock.hpp"

namespace lockmark::config {

struct load_stage {
  duration start{};  // since the start of the measurement
  duration length{};
  double from_per_s = 0;
  double to_per_s = 0;
};

struct stage_list {
  std::vector<load_stage> stages;  // without steps, which only change the next stage's from_per_s

  // Empty if the keys are valid.
  std::string wrong_key;
  std::string problem;

  duration length() const {
    return stages.empty() ? duration{} : stages.back().start + stages.back().length;
  }
  double mean_per_s() const;
};

// `keys` are "1.duration", "1.target" and so on.
stage_list read_stages(const std::map<std::string, std::string>& keys, double start_per_s);

}  // namespace lockmark::config
