// The result of `lockmark gate`, as text for people and as data for programs.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/output/data/record.hpp"
#include "harness/output/junit/junit.hpp"
#include "harness/output/output.hpp"
#include "harness/output/provenance.hpp"
#include "studies/gate/decision/error_rates.hpp"
#include "studies/gate/decision/session.hpp"
#include "studies/gate/evidence/identity.hpp"
#include "studies/gate/evidence/resource_check.hpp"

namespace lockmark::gate {

struct outcome {
  std::string job;       // "contended"
  std::string baseline;  // what was compared, in a few words, without passwords
  std::string candidate;
  std::string commit;  // of the user's project; empty if unknown
  std::string started_utc;
  double took_s = 0;
  std::uint64_t seed = 0;
  // Which side of each pair ran first: 'b' baseline, 'c' candidate; empty for a stored baseline.
  std::string order;
  std::vector<std::pair<std::string, std::string>> runs;  // folders, baseline and candidate
  // Of the candidate's first run: versions, host, server.
  nlohmann::ordered_json provenance;
  std::string stored;  // the run of a stored baseline and its source; else empty
  conclusion found;
  verdicts::ledger checks;  // see candidate_checks.hpp
  error_count baseline_errors;
  error_count candidate_errors;
  std::vector<resource_comparison> resources;
  std::vector<std::string> changes;  // see side_changes.hpp; empty for a PASS

  // Results from before format 1.4 have neither.
  std::optional<side_identity> baseline_identity;
  std::optional<side_identity> candidate_identity;
  bool is_identical = false;  // the same code, job and target on both sides

  // The requested experiment did not take place on one side. Programs see INCONCLUSIVE.
  bool is_invalid = false;

  // The stored baseline is from another machine: regressions warn and do not fail.
  bool only_warns = false;

  // The document that read_outcome() read, which the JSON format returns unchanged.
  std::string saved_json;
};

// For a session of any release.
verdicts::ledger ledger_of(const outcome& o);

// The ledger of something that has only this result, such as one metric.
verdicts::ledger ledger_of(decision how, std::uint64_t pairs, const std::string& why);

verdicts::verdict verdict_of_metric(const finding& f, bool only_warns);

// "PASS", "REGRESSION", "INCONCLUSIVE"; "WARNING" for a regression that only warns.
std::string verdict_of(const outcome& o, const verdicts::verdict& v);

// Text and Markdown start with the verdict, and the Markdown fits a comment on a pull request. CSV
// and JUnit have one entry per metric. A JUnit case fails for a regression and is skipped if it is
// inconclusive, and one more case covers the whole session.
report::output output_of(const outcome& o);

// Reads a gate.json of any 1.x version. Throws usage_error, which names `file`.
outcome read_outcome(std::string_view json_text, const std::string& file);

// For a PASS with an interval that is wider than its tolerance, a sentence on how large a slowdown
// could have passed. Otherwise empty.
std::string unresolved_text(const outcome& o);

// For a PASS, a sentence on the rare slowdowns that it could have missed. Otherwise empty.
std::string missed_text(const outcome& o);

// The fingerprints and versions of both sides, as flat fields.
report::record identity_fields(const outcome& o);

// With schema_version; includes figures that the text leaves out.
nlohmann::ordered_json outcome_json(const outcome& o, const verdicts::verdict& v);

std::string outcome_csv(const outcome& o, const verdicts::verdict& v);

// The date of the session, and the CPU and versions of the candidate.
report::provenance provenance_of(const outcome& o);

}  // namespace lockmark::gate
