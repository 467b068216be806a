// Runs all checks of `lockmark doctor` on one target, from its cluster to the clean-up.
#pragma once

#include <algorithm>
#include <cstdint>
#include <exception>
#include <memory>
#include <string>
#include <vector>

#include "harness/api/server_admin.hpp"
#include "harness/engine/housekeeping/limits.hpp"

namespace lockmark::doctor {

enum class check_status : std::uint8_t { ok, warning, failed, unchecked };

struct check_result {
  std::string name;
  check_status status = check_status::ok;
  std::string detail;  // what was observed and, unless it is ok, the remedy
};

using checklist = std::vector<check_result>;

inline auto count_of(const checklist& checks, check_status status) {
  return std::ranges::count(checks, status, &check_result::status);
}

struct exercise_plan {
  std::string run_id;
  features has;
  safety promises = safety::none;
  std::uint32_t holders = 1;  // how many clients may hold the key at once; 0: any number
  bool with_readers = false;
  duration session_timeout{};
};

struct subject {
  driver& lock;
  std::unique_ptr<server_admin> admin{};  // null if the target has no shared servers
  std::string target{};                   // redacted
  names run_names;
  demand load;  // of the planned job
  exercise_plan plan{};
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
