// Decides how errors and unknown outcomes affect the validity of a run.
#pragma once

#include <optional>

#include "harness/analysis/result.hpp"

namespace lockmark::run {

struct error_verdict {
  std::uint64_t failed = 0;  // attempts, renewals and releases that ended unavailable or in doubt
  std::uint64_t operations = 0;
  bool unexpected = false;         // there were errors that no fault excuses
  bool many = false;               // so many unexpected errors that the run is INVALID
  std::optional<message> summary;  // with the most common text and its count
};

// Nothing if every call of an external client returned, however late.
std::optional<message> hung_clients_of(const result& r);

// REQUIRES: result::progress has been determined.
error_verdict judge_errors(const result& r);

// Invalidates a run with many errors, and adds the cause to the reason for a lost server.
void apply_error_verdict(result& r);

}  // namespace lockmark::run
