// Has performance regressed? Compares two sides by interleaved pairs of runs.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "harness/output/output.hpp"
#include "runner/context.hpp"
#include "runner/jobs/limits.hpp"
#include "runner/jobs/options.hpp"

namespace lockmark::cli {

struct gate_options : command_options {
  std::string job;
  std::vector<std::string> baseline;
  std::vector<std::string> candidate;
  std::vector<std::string> against;
  bool quick = false;
  bool full = false;
  std::string block;
  std::vector<std::string> compared;
  std::vector<std::string> tolerated;
  limit_texts limits;
  std::string history;
  std::string otava;
  std::string benchmark_json;
  std::string bencher_json;
  int bmf_version = 0;
  std::string commit;
};

// Returns the exit status. Throws usage_error.
int run_gate(const context& c, gate_options& g);

report::output open_gate(const std::filesystem::path& file);

}  // namespace lockmark::cli
