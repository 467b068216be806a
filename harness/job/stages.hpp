// The job key `load.stages`. As in k6, each stage changes the rate linearly from the previous rate
// to its target, or in a closed loop the number of clients. A stage with a duration of 0s is a
// step.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/base/time/clock.hpp"

namespace lockmark::config {

struct load_stage {
  duration start{};  // since the start of the measurement
  duration length{};
  double from_per_s = 0;
  double to_per_s = 0;
  // In a closed loop, whose rates are 0.
  double from_clients = 0;
  double to_clients = 0;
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
  double mean_clients() const;
  std::uint64_t most_clients() const;
  // The first time from `at` on at which client number `rank` (from 0) takes part, or nothing. The
  // number of clients is rounded to the nearest, and the warm-up has the initial number.
  std::optional<duration> next_active(std::uint64_t rank, duration at) const;
};

// `keys` are "1.duration", "1.target" and so on.
stage_list read_stages(const std::map<std::string, std::string>& keys, double start_per_s);
// The same for a closed loop, which starts with no clients.
stage_list read_client_stages(const std::map<std::string, std::string>& keys);
// Whether a target has the form "50clients" or "50vus".
bool names_clients(std::string_view target);

}  // namespace lockmark::config
