// Why a job that writes lost updates, or what kept it from losing any.
//
// Each answer needs evidence from the run's history (check/overwrites.hpp) or from the server.
// Without it, there is no answer.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "harness/analysis/result.hpp"

namespace lockmark::run {

struct loss_cause {
  std::string name;  // in run.json
  message clause;
};

// `has_missing`: the database lacks commits that it acknowledged.
std::vector<loss_cause> loss_causes(const result& r, bool has_overwritten, bool has_missing);

// REQUIRES: the rows were counted, and no update was lost.
std::optional<message> protection_of(const result& r);

}  // namespace lockmark::run
