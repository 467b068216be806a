// The result of `lockmark gate`, as text for people and as data for programs.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/gate/session.hpp"
#include "harness/report/junit.hpp"
#include "harness/report/output.hpp"
#include "harness/report/provenance.hpp"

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

  // The stored baseline is from another machine: regressions warn and do not fail.
  bool only_warns = false;

  // The document that read_outcome() read, which the JSON format returns unchanged.
  std::string saved_json;
};

// The exit status of the process: 0, 1 or 3.
int exit_status(const outcome& o);

// "PASS", "REGRESSION", "INCONCLUSIVE"; "WARNING" for a regression that only warns.
std::string verdict_of(const outcome& o);

// Text and Markdown start with the verdict, and the Markdown fits a comment on a pull request. CSV
// and JUnit have one entry per metric. A JUnit case fails for a regression and is skipped if it is
// inconclusive, and one more case covers the whole session.
report::output output_of(const outcome& o);

// Reads a gate.json of any 1.x version. Throws usage_error, which names `file`.
outcome read_outcome(std::string_view json_text, const std::string& file);

// With schema_version; includes figures that the text leaves out.
nlohmann::ordered_json outcome_json(const outcome& o);

std::string outcome_csv(const outcome& o);

// The date of the session, and the CPU and versions of the candidate.
report::provenance provenance_of(const outcome& o);

}  // namespace lockmark::gate
