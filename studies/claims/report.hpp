// The verdicts on the claims, as a page that people can check.
#pragma once

#include <string>
#include <vector>

#include "harness/output/output.hpp"
#include "harness/output/provenance.hpp"
#include "studies/claims/claim.hpp"

namespace lockmark::claims {

struct tested {
  claim what;
  evidence found;
  judgement verdict;
};

struct saved_experiment {
  std::string label, lock, topology, job;
  std::vector<std::string> set, runs;
  report::provenance origin;
  LOCKMARK_FIELDS(label, lock, topology, job, set, runs, or_null(origin.started_utc),
                  or_null(origin.cpu), or_null(origin.server_version),
                  or_null(origin.client_version), or_null(origin.lockmark_version))
};

// An entry of claims.json.
struct saved_claim {
  std::string claim, says, predicts, mind, verdict, because, explanation, explained_by;
  std::vector<saved_experiment> experiments{};
  LOCKMARK_FIELDS(claim, says, predicts, mind, verdict, because, or_null(explanation), explained_by,
                  experiments)
};

// A table of verdicts, then each claim with its prediction, its explanation, the results of every
// experiment and the command that repeats it. `program` is what the user types for lockmark. CSV
// has one row per experiment. The JUnit case of a claim is skipped if it is inconclusive, and
// passes otherwise, because a refuted claim is a finding and not a failure.
report::output output_of(const std::vector<tested>& all, const std::string& program);

// "lockmark claims 7c"
std::string command_for(const claim& c, const std::string& program = "lockmark");

}  // namespace lockmark::claims
