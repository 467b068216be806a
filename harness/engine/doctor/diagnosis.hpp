// Runs all checks of `lockmark doctor` on one target, from its cluster to the clean-up.
#pragma once

#include <exception>
#include <memory>
#include <string>

#include "harness/api/server_admin.hpp"
#include "harness/engine/doctor/lock_exercise.hpp"
#include "harness/engine/housekeeping/limits.hpp"

namespace lockmark::doctor {

struct subject {
  driver& lock;
  std::unique_ptr<server_admin> admin;  // null if the target has no shared servers
  std::string target;                   // redacted
  names run_names;
  demand load;  // of the planned job
  exercise_plan plan;
  // The lock's features are upper limits, and the client declares the real ones in its handshake.
  bool client_declares_features = false;
  bool is_external_client = false;
  housekeeping::stand_in_maker stand_in{};
  bool has_only_rows = false;  // the driver has the rows of a job that writes, and no lock
};

struct diagnosis {
  description server;
  checklist checks;
  std::exception_ptr setup_error;  // the server could not be used at all
};

// Removes what it created, also after a failed check.
task<void> diagnose(loop& l, subject& what, diagnosis& result);

}  // namespace lockmark::doctor
