// Common claims about distributed locks, put to the test.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "harness/output/output.hpp"
#include "runner/context.hpp"
#include "runner/jobs/options.hpp"

namespace lockmark::cli {

struct claims_options : command_options {
  std::vector<std::string> ids;  // empty: all
  bool quick = false;
  bool full = false;
  bool list = false;
};

// Returns the exit status. Throws usage_error.
int run_claims(const context& c, const claims_options& g);

report::output open_claims(const context& c, const std::filesystem::path& file);

}  // namespace lockmark::cli
