// The options of `lockmark capacity`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "runner/jobs/options.hpp"
#include "studies/capacity/measure/study.hpp"

namespace lockmark::cli {

struct capacity_options : command_options {
  std::string job;
  std::vector<std::string> slos;
  std::vector<std::string> want;  // each may be a list
  std::vector<std::string> required;
  std::vector<std::string> failures;  // --fail
  std::string pause = config::print_duration(capacity::usual_pause);
  std::string probe = config::print_duration(capacity::usual_probe);
  std::string probe_at_most;
  std::string budget;
  std::string cell = "5s";
  bool sweep = false;
  bool no_sweep = false;
  std::vector<std::uint64_t> client_counts;  // empty: the usual ones
  std::vector<std::string> keys;
  std::vector<std::string> holds;
  std::uint64_t repeats = 1;
};

// One value of --clients or --keys means the same as in other commands.
void apply_single_values(capacity_options& g);

// The settings of each of `rows` studies. Throws usage_error.
capacity::settings capacity_settings(const capacity_options& g, std::size_t rows);

}  // namespace lockmark::cli
