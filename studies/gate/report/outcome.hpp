// The result of `lockmark gate`, as text for people and as data for programs.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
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

// The folders of one pair's runs. With a stored baseline, there is only the candidate's.
struct run_pair {
  std::string baseline, candidate;
  LOCKMARK_FIELDS(or_null(baseline), candidate)
};

// The record of gate.json. A number that is not finite is saved as null.
struct outcome {
  std::string job;       // "contended"
  std::string baseline;  // what was compared, in a few words, without passwords
  std::string candidate;
  std::string candidate_lock;  // for the exports of a live session; not saved
  std::string commit;  // of the user's project; empty if unknown
  std::string started_utc;
  double took_s = 0;
  std::uint64_t seed = 0;
  // Which side of each pair ran first: 'b' baseline, 'c' candidate; empty for a stored baseline.
  std::string order;
  std::vector<run_pair> runs;
  // Of the candidate's first run: versions, host, server.
  nlohmann::ordered_json provenance;
  std::string stored;  // the run of a stored baseline and its source; else empty
  conclusion found;
  verdicts::ledger checks;  // see candidate_checks.hpp
  both_sides<error_count> errors;
  std::vector<resource_comparison> resources;
  std::vector<std::string> changes;  // see side_changes.hpp; empty for a PASS

  // Results from before format 1.4 have neither.
  both_sides<std::optional<side_identity>> sides;
  bool is_identical = false;  // the same code, job and target on both sides

  // The requested experiment did not take place on one side. Programs see INCONCLUSIVE.
  bool is_invalid = false;

  // The stored baseline is from another machine: regressions warn and do not fail.
  bool only_warns = false;

  // The document that read_outcome() read, which the JSON format returns unchanged.
  std::string saved_json;

  // For other programs. outcome_json() derives them, and lockmark never uses their saved values.
  std::string schema_version = "1.8";
  int exit_status = 0;
  std::string could_miss, unresolved;

  LOCKMARK_FIELDS(schema_version, saved_as("verdict", required(found.how)), exit_status,
                  found.reasons, found.notes, found.brief_notes, job, or_null(commit), baseline,
                  candidate, saved_as("stored_baseline", or_null(stored)),
                  saved_as("stored_runs", found.stored), started_utc, took_s, seed, order,
                  found.pairs, found.violations, found.control, found.metrics, runs, provenance,
                  only_warns, saved_as("invalid", is_invalid), found.rounds, or_null(could_miss),
                  or_null(unresolved), sides, saved_as("identical", is_identical), errors,
                  resources, changes)
};

// For a session of any release.
verdicts::ledger ledger_of(const outcome& o);

// The ledger of something that has only this result, such as one metric.
verdicts::ledger ledger_of(decision how, std::uint64_t pairs, const std::string& why);

verdicts::verdict verdict_of_metric(const finding& f, bool only_warns);

// The verdict as the gate reports it. A regression that only warns is a warning.
decision decision_of(const outcome& o, const verdicts::verdict& v);

// Text and Markdown start with the verdict, and the Markdown fits a comment on a pull request. CSV
// and JUnit have one entry per metric. A JUnit case fails for a regression and is skipped if it is
// inconclusive, and one more case covers the whole session.
report::output output_of(const outcome& o);

// Reads a gate.json of any 1.x version. Throws usage_error, which names `file`.
outcome read_outcome(std::string_view json_text, const std::string& file);

// Only the saved fields, unchecked. Throws json::type_error.
outcome decode_outcome(const nlohmann::ordered_json& saved);

// The record has its reasons and notes only as sentences, which start with the names of the metrics
// that they are about: "acquire_p50, throughput: worse by 12.0 %".
struct saved_remark {
  std::string text;              // without those names
  std::vector<finding> about{};  // empty if it is not about compared metrics
};
saved_remark read_remark(const std::string& sentence, const conclusion& c);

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
