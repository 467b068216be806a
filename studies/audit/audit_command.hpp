// lockmark audit: checks one lock against the lock contract, with and without faults.
#pragma once

#include <filesystem>
#include <string>

#include "harness/output/output.hpp"
#include "runner/context.hpp"
#include "runner/jobs/options.hpp"
#include "studies/audit/audit.hpp"

namespace lockmark::cli {

struct audit_options : command_options {
  std::string lease = "2s";
  std::string session_timeout;
  std::string budget;
  std::string seed = std::to_string(audit::audit_plan{}.seed);
  audit::audit_plan plan{.lanes = 0};
  std::string accept;
  bool fail_fast = false;
};

// Returns the exit status. Throws usage_error.
int run_audit(const context& c, const audit_options& g);

report::output open_audit(const std::filesystem::path& file, bool verbose);

}  // namespace lockmark::cli
